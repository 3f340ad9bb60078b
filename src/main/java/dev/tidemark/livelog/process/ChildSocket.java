package dev.tidemark.livelog.process;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The socket of a child Redis, in a directory that only this process's user can enter. Nobody else can connect to such a socket, or replace it. */
final class ChildSocket {
    private static final Logger LOG = LoggerFactory.getLogger(ChildSocket.class);
    private static final String NAME = "redis.sock";
    private static final Set<PosixFilePermission> OURS = PosixFilePermissions.fromString("rwx------");

    private static final Path STATUS = Path.of("/proc/self/status");
    /** The last of a process's four user ids is the one that its files get. */
    private static final Pattern USER_IDS = Pattern.compile("(?m)^Uid:.*\\s(\\d+)$");

    private ChildSocket() {}

    /** The socket in Redis's directory, by its real path. */
    static Path in(Path directory) throws IOException {
        return directory.toRealPath().resolve(NAME);
    }

    /**
     * Chooses the socket for a Redis that is to be started. The first choice is Redis's data directory. A fresh directory for temporary
     * files is used if others can enter there, or if no socket can be there (its path is too long, or the file system has none).
     */
    static Path choose(Path directory) throws IOException {
        Path here = in(directory);
        if (isPrivate(directoryOf(here)) && canBeBound(here)) {
            return here;
        }
        Path elsewhere = temporaryDirectory(here).resolve(NAME);
        if (!canBeBound(elsewhere)) {
            Files.delete(directoryOf(elsewhere));
            throw new IOException("Redis's socket can be neither " + here + " nor " + elsewhere
                    + ": choose a shorter path with --data, or for temporary files with -Djava.io.tmpdir");
        }
        return elsewhere;
    }

    private static Path temporaryDirectory(Path insteadOf) throws IOException {
        try {
            return Files.createTempDirectory("tidemark");
        } catch (IOException e) {
            throw new IOException(
                    "Redis's socket can't be " + insteadOf
                            + ", and the directory for temporary files can't be written (" + e.getMessage()
                            + "): choose a shorter path with --data, or another directory with -Djava.io.tmpdir",
                    e);
        }
    }

    /** Makes the socket's directory again if it was removed. Refuses a directory that others can enter. */
    static void prepare(Path socket) throws IOException {
        Path directory = directoryOf(socket);
        if (!Files.exists(directory, LinkOption.NOFOLLOW_LINKS)) {
            Files.createDirectory(directory, PosixFilePermissions.asFileAttribute(OURS));
        }
        if (!isPrivate(directory)) {
            throw new IOException("Redis's socket can't be in " + directory
                    + ": that directory must belong to the server's user alone; remove it");
        }
    }

    /** Removes everything that {@link #choose} made, as far as possible. */
    static void remove(Path socket, Path directory) {
        Path its = directoryOf(socket);
        try {
            if (isPrivate(its)) {
                Files.deleteIfExists(socket);
                if (!its.equals(directory.toRealPath())) {
                    Files.deleteIfExists(its);
                }
            }
        } catch (IOException e) {
            LOG.debug("{} is left behind", its, e);
        }
    }

    /** Makes a directory in which others can do nothing, as far as the file system allows. */
    static void createPrivate(Path directory) throws IOException {
        Files.createDirectories(directory);
        try {
            Files.setPosixFilePermissions(directory, OURS);
        } catch (IOException | UnsupportedOperationException e) {
            LOG.debug("others may look into {}; the socket lies elsewhere", directory, e);
        }
    }

    /** True if the directory belongs to this process's user, and nobody else may do anything in it. */
    static boolean isPrivate(Path directory) {
        try {
            int mode = (int) Files.getAttribute(directory, "unix:mode", LinkOption.NOFOLLOW_LINKS);
            return Files.isDirectory(directory, LinkOption.NOFOLLOW_LINKS) && (mode & 0077) == 0 && isOurs(directory);
        } catch (IOException | UnsupportedOperationException | IllegalArgumentException e) {
            return false;
        }
    }

    /** True if a file, or a process's directory below {@code /proc}, belongs to this process's user. */
    static boolean isOurs(Path file) throws IOException {
        return Files.getAttribute(file, "unix:uid", LinkOption.NOFOLLOW_LINKS).equals(ownUserId());
    }

    /**
     * The id of this process's user. Java reports only the user's name, which a user in a container may not have. Without {@code /proc}, the id is read from a
     * new file.
     */
    private static Object ownUserId() throws IOException {
        Matcher ids =
                USER_IDS.matcher(Files.exists(STATUS) ? Files.readString(STATUS, StandardCharsets.ISO_8859_1) : "");
        if (ids.find()) {
            return Integer.parseUnsignedInt(ids.group(1));
        }
        Path made = Files.createTempFile("tidemark", null);
        try {
            return Files.getAttribute(made, "unix:uid");
        } finally {
            Files.delete(made);
        }
    }

    private static boolean canBeBound(Path socket) throws IOException {
        Files.deleteIfExists(socket);
        try (ServerSocketChannel trial = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            trial.bind(UnixDomainSocketAddress.of(socket));
            return true;
        } catch (IOException | UnsupportedOperationException e) {
            return false;
        } finally {
            Files.deleteIfExists(socket);
        }
    }

    private static Path directoryOf(Path socket) {
        return socket.resolveSibling("");
    }
}
