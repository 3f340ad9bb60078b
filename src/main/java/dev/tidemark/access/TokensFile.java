package dev.tidemark.access;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * Changes the file with the tokens, for the command line. The server needn't run, and notices the change if it does. Everything that people
 * wrote into the file stays, and so do its owner and mode.
 */
public final class TokensFile {
    private static final String HEAD = """
        # Tokens of Tidemark, one entry each: NAME: {sha256: "…", read: ["PREFIX"], write: ["PREFIX"], admin: true,
        # metrics: true, expires: "2027-03-01T00:00:00Z"}. The prefix "" means all streams. A running server reads this file
        # again when it changes. `tidemark token create` and `revoke` write it.
        """;

    private final Path file;

    public TokensFile(Path file) {
        this.file = file;
    }

    /** A token of the file, without its secret. */
    public record Listed(String name, Rights rights, long expiresMs) {}

    /** All good tokens of the file; none if there is no file. */
    public List<Listed> list() {
        return Tokens.parse(text()).stream()
                .map(entry -> new Listed(entry.name(), entry.rights(), entry.expiresMs()))
                .toList();
    }

    /**
     * Adds a token and returns its text, which is kept nowhere.
     *
     * @param expiresMs time from which on it isn't valid; {@link Long#MAX_VALUE} if it doesn't expire
     * @throws IllegalArgumentException if the name can't be used or is there already
     */
    public String create(String name, Rights rights, long expiresMs) {
        if (!Tokens.NAME.matcher(name).matches()) {
            throw new IllegalArgumentException(
                    "a token's name has 1 to 64 of A-Z a-z 0-9 . _ -, and begins with a letter or digit");
        }
        String token = Tokens.random(new SecureRandom());
        String entry = Tokens.written(new Tokens.Entry(name, Tokens.hash(token), rights, expiresMs));
        change(text -> {
            if (Tokens.entries(text).containsKey(name)) {
                throw new IllegalArgumentException("there is a token '" + name + "' already; revoke it first");
            }
            String before = text.isEmpty() ? HEAD : text.endsWith("\n") ? text : text + "\n";
            return before + entry + "\n";
        });
        return token;
    }

    /** Removes a token. False if there is none of that name. */
    public boolean revoke(String name) {
        if (!Tokens.entries(text()).containsKey(name)) {
            return false;
        }
        change(text -> Tokens.without(text, name));
        return true;
    }

    private String text() {
        try {
            return Files.exists(file) ? ChangedText.read(file) : "";
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Replaces the text as a whole, so that a running server never sees half of it. */
    private void change(UnaryOperator<String> change) {
        Path target = file.toAbsolutePath();
        Path lock = target.resolveSibling("." + target.getFileName() + ".lock");
        Path fresh = target.resolveSibling("." + target.getFileName() + ".new");
        var forOwner = PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));
        try (FileChannel channel =
                FileChannel.open(lock, Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE), forOwner)) {
            FileLock unusedLock = channel.lock();
            String text = change.apply(text());
            Files.deleteIfExists(fresh);
            try (FileChannel out = FileChannel.open(
                    fresh, Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE), forOwner)) {
                ByteBuffer bytes = StandardCharsets.UTF_8.encode(text);
                while (bytes.hasRemaining()) {
                    int unused = out.write(bytes);
                }
                out.force(true);
            }
            if (Files.exists(target)) {
                PosixFileAttributes before = Files.readAttributes(target, PosixFileAttributes.class);
                PosixFileAttributeView view =
                        Files.getFileAttributeView(fresh, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
                view.setOwner(before.owner());
                view.setGroup(before.group());
                view.setPermissions(before.permissions());
            }
            Files.move(fresh, target, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
