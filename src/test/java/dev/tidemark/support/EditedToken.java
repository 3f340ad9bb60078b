package dev.tidemark.support;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.access.AccessControl;
import dev.tidemark.access.Rights;
import dev.tidemark.access.TokensFile;
import dev.tidemark.runtime.Clock;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** One token in a file that the operator edits while clients use the token. Each edit is in force when its method returns. */
public final class EditedToken {
    private static final String NAME = "client";

    public final String text;
    private final Path file;
    private AccessControl access;

    public EditedToken(Path dir, Rights rights) {
        file = dir.resolve("tokens.yaml");
        text = new TokensFile(file).create(NAME, rights, Long.MAX_VALUE);
    }

    /** A token that may consume the stream {@code orders}. It keeps the right to read if that name is replaced. */
    public static EditedToken ofConsumer(Path dir) {
        return new EditedToken(dir, new Rights(List.of("ord*"), List.of(), List.of("orders"), false, false));
    }

    /** Creates the access control that learns of the edits. */
    public AccessControl access(Vertx vertx) {
        access = new AccessControl(file, null, vertx, Clock.system());
        return access;
    }

    public void replacePrefix(String old, String now) throws IOException {
        Files.writeString(file, Files.readString(file).replace(old, now));
        access.reload();
    }

    public void revoke() {
        assertTrue(new TokensFile(file).revoke(NAME));
        access.reload();
    }
}
