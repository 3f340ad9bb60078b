package dev.tidemark.archive.data;

import dev.tidemark.runtime.OperatingSystem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import jnr.ffi.LibraryLoader;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps other users of the machine out of a server's files: directories have mode 0700, files 0600. */
final class PrivateFiles {
    private static final Logger LOG = LoggerFactory.getLogger(PrivateFiles.class);
    private static final int OTHERS = 0077;
    private static final int STICKY = 01000;
    private static final Set<PosixFilePermission> OWNER = PosixFilePermissions.fromString("rwx------");

    /** The C library. Public because a class is made for this interface at run time. */
    public interface LibC {
        /** Takes permissions away from all files that this process and its children will make. */
        int umask(int mask);
    }

    /** True once the mask was set. Loading the C library makes a new class each time. Guarded by this class. */
    private static boolean masked;

    private PrivateFiles() {}

    /**
     * Makes all files that this process creates from now on private to its user, also the archive's mapped files and those of its Redis. If
     * the system has no such call, only the directories keep others out.
     */
    static synchronized void fromNowOn() {
        if (masked || OperatingSystem.current() == OperatingSystem.WINDOWS) {
            return;
        }
        masked = true;
        try {
            int before = LibraryLoader.create(LibC.class).load("c").umask(OTHERS);
            LOG.debug("the umask was {}", Integer.toOctalString(before));
        } catch (LinkageError | RuntimeException e) {
            LOG.warn(
                    "The umask can't be set, probably because {} can't be written or allows no programs (noexec). Unless the server was"
                            + " started with umask 077, only the directories keep others out of new files. -Djava.io.tmpdir names another directory.",
                    System.getProperty("java.io.tmpdir"));
            LOG.debug("the C library can't be loaded", e);
        }
    }

    /**
     * Takes the rights of others away from a data directory and from the server's files in it, in case an earlier version or somebody else
     * gave them. Logs a warning if that isn't possible.
     *
     * @param names files and directories in it; everything else there stays as it is
     */
    static void tighten(Path data, List<String> names) {
        names.forEach(name -> tighten(data.resolve(name), true));
        tighten(data, false);
    }

    private static void tighten(Path path, boolean withContent) {
        try {
            if (!path.getFileSystem().supportedFileAttributeViews().contains("unix")
                    || !Files.exists(path)
                    || (mode(path) & OTHERS) == 0) {
                return;
            }
            if (withContent) {
                closeTree(path.toRealPath());
            } else if ((mode(path) & STICKY) != 0) {
                throw new IOException("it is made for all users");
            } else {
                close(path);
            }
        } catch (IOException e) {
            LOG.warn(
                    "Other users of this machine may get at {}, and that can't be changed: {}. Give the server a data"
                            + " directory of its own, with mode 700.",
                    path,
                    e.getMessage());
        }
    }

    private static int mode(Path path) throws IOException {
        return (int) Files.getAttribute(path, "unix:mode");
    }

    /**
     * Restricts a directory after its content, so that the next start repeats all of it if the process is killed
     * meanwhile.
     */
    private static void closeTree(Path path) throws IOException {
        if (Files.isSymbolicLink(path)) {
            return;
        }
        for (Path entry : Disk.entries(path)) {
            closeTree(entry);
        }
        close(path);
    }

    private static void close(Path path) throws IOException {
        Set<PosixFilePermission> permissions = new HashSet<>(Files.getPosixFilePermissions(path));
        if (permissions.retainAll(OWNER)) {
            Files.setPosixFilePermissions(path, permissions);
        }
    }
}
