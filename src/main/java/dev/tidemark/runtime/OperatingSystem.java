package dev.tidemark.runtime;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** The system under this process, and the stand-ins for the parts of Linux that others lack. */
public enum OperatingSystem {
    LINUX,
    /** Also stands for any other Unix. */
    MAC,
    WINDOWS;

    /** The property by which tests imitate a system. They can't change {@code os.name}, because the JDK itself reads that. */
    public static final String IMITATED = "tidemark.os";

    /** Keeps the pid, and has the exit code of {@code setsid} for a missing program. */
    private static final String SETSID_IN_PERL = "use POSIX (); POSIX::setsid(); exec { $ARGV[0] } @ARGV; exit 127";

    public static OperatingSystem current() {
        String name = System.getProperty(IMITATED, System.getProperty("os.name", ""));
        return name.startsWith("Linux") ? LINUX : name.startsWith("Windows") ? WINDOWS : MAC;
    }

    /** True if {@code /proc} describes processes as on Linux. */
    public static boolean hasProc() {
        return current() == LINUX && Files.isDirectory(Path.of("/proc/self"));
    }

    /** The words before a command that give it a session of its own, which Ctrl-C doesn't reach. Empty if no program can do that. */
    public static Optional<List<String>> ownSession() {
        return program("setsid")
                .filter(found -> current() == LINUX)
                .map(setsid -> List.of(setsid, "--"))
                .or(() -> program("perl").map(perl -> List.of(perl, "-e", SETSID_IN_PERL, "--")));
    }

    /** The UUID that changes whenever the machine starts; empty if unknown. The first call blocks. */
    public static Optional<String> bootId() {
        return Optional.of(Boot.ID).filter(id -> id.matches("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}"));
    }

    private static final class Boot {
        static final String ID = read();

        private static String read() {
            try (InputStream in = current() == MAC
                    ? new ProcessBuilder(program("sysctl").orElse("sysctl"), "-n", "kern.bootsessionuuid")
                            .start()
                            .getInputStream()
                    : Files.newInputStream(Path.of("/proc/sys/kernel/random/boot_id"))) {
                return new String(in.readAllBytes(), StandardCharsets.US_ASCII).strip();
            } catch (IOException unknown) {
                return "";
            }
        }
    }

    private static Optional<String> program(String name) {
        String path = Objects.requireNonNullElse(System.getenv("PATH"), "");
        return Stream.concat(Stream.of(path.split(File.pathSeparator)), Stream.of("/usr/bin", "/bin", "/usr/sbin"))
                .map(folder -> new File(folder, name))
                .filter(file -> file.isAbsolute() && file.isFile() && file.canExecute())
                .map(File::getPath)
                .findFirst();
    }
}
