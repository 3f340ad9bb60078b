package dev.tidemark.access;

import dev.tidemark.event.text.WholeText;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * Changes the file with the tokens, for the command line. The server needn't run, and notices the change if it does. Everything that people
 * wrote into the file stays, and so do its encoding, owner and mode.
 */
public final class TokensFile {
    private static final String HEAD = """
        # Tokens of Tidemark, one entry each: NAME: {sha256: "…", read: ["PREFIX"], write: ["PREFIX"], consume: ["PREFIX"],
        # admin: true, metrics: true, expires: "2027-03-01T00:00:00Z"}. The prefix "*" means all streams. A running server reads
        # this file again when it changes. `tidemark token create` and `revoke` write it.
        """;

    private final Path file;

    public TokensFile(Path file) {
        this.file = file;
    }

    /** A token of the file, without its secret. */
    public record Listed(String name, Rights rights, long expiresMs) {}

    /** A sentence for each token that may reach other streams than it was written for. */
    public List<String> changedReaches() {
        return Tokens.parse(text().text(), reason -> {}).stream()
                .flatMap(entry -> entry.changedReach().stream())
                .toList();
    }

    /** All good tokens of the file. {@code leftOut} gets a sentence for each other entry. */
    public List<Listed> list(Consumer<String> leftOut) {
        return Tokens.parse(text().text(), leftOut).stream()
                .map(entry -> new Listed(entry.name(), entry.rights(), entry.expiresMs()))
                .toList();
    }

    /**
     * Adds a token and returns its text, which is kept nowhere.
     *
     * @param expiresMs time from which on it isn't valid; {@link Long#MAX_VALUE} if it doesn't expire
     * @throws IllegalArgumentException if the name can't be used or is there already, or a prefix is empty
     */
    public String create(String name, Rights rights, long expiresMs) {
        if (!Tokens.NAME.matcher(name).matches()) {
            throw new IllegalArgumentException(
                    "a token's name has 1 to 64 of A-Z a-z 0-9 . _ -, and begins with a letter or digit");
        }
        if (rights.prefixes().anyMatch(String::isEmpty)) {
            throw new IllegalArgumentException("a prefix is empty; for all streams, write '" + Reach.ALL + "'");
        }
        String token = Tokens.random(new SecureRandom());
        String entry = Tokens.written(new Tokens.Entry(name, Tokens.hash(token), rights, expiresMs));
        change(text -> {
            TokensText before = new TokensText(text.isEmpty() ? HEAD : text);
            if (before.has(name)) {
                throw new IllegalArgumentException("there is a token '" + name + "' already; revoke it first");
            }
            return checked(text, before.with(entry), name, true);
        });
        return token;
    }

    /**
     * Removes a token. False if there is none of that name.
     *
     * @throws IllegalArgumentException if other entries need this one
     */
    public boolean revoke(String name) {
        if (!new TokensText(text().text()).has(name)) {
            return false;
        }
        change(text -> checked(text, new TokensText(text).without(name), name, false));
        return true;
    }

    /** Returns the edited text. Refuses an edit that would change other tokens, or would fail to change its own. */
    private static String checked(String before, String after, String name, boolean isThere) {
        Set<Tokens.Entry> good = Set.copyOf(Tokens.parse(after, reason -> {}));
        boolean othersStay = Tokens.parse(before, reason -> {}).stream()
                .allMatch(entry -> entry.name().equals(name) || good.contains(entry));
        if (!othersStay || good.stream().anyMatch(entry -> entry.name().equals(name)) != isThere) {
            throw new IllegalArgumentException("nothing is changed, because '" + name + "' and other entries would"
                    + " affect each other, as through an anchor of YAML; edit the file by hand");
        }
        return after;
    }

    private WholeText text() {
        try {
            return Files.exists(file) ? ChangedText.read(file) : WholeText.of(new byte[0]);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Replaces the text as a whole, so that a running server never sees half of it. */
    private void change(UnaryOperator<String> change) {
        Path target = file.toAbsolutePath();
        Path lock = target.resolveSibling("." + target.getFileName() + ".lock");
        Path fresh = target.resolveSibling("." + target.getFileName() + ".new");
        boolean hasModes = target.getFileSystem().supportedFileAttributeViews().contains("posix");
        FileAttribute<?>[] forOwner = hasModes
                ? new FileAttribute<?>[] {
                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"))
                }
                : new FileAttribute<?>[0];
        try (FileChannel channel =
                FileChannel.open(lock, Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE), forOwner)) {
            FileLock unusedLock = channel.lock();
            WholeText before = text();
            ByteBuffer bytes = ByteBuffer.wrap(before.encode(change.apply(before.text())));
            Files.deleteIfExists(fresh);
            try (FileChannel out = FileChannel.open(
                    fresh, Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE), forOwner)) {
                while (bytes.hasRemaining()) {
                    int unused = out.write(bytes);
                }
                out.force(true);
            }
            if (hasModes && Files.exists(target)) {
                PosixFileAttributes old = Files.readAttributes(target, PosixFileAttributes.class);
                PosixFileAttributeView view =
                        Files.getFileAttributeView(fresh, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
                view.setOwner(old.owner());
                view.setGroup(old.group());
                view.setPermissions(old.permissions());
            }
            Files.move(fresh, target, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
