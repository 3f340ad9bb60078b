package dev.tidemark.support.build;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * Programs that others wrote and that tests need. On a machine without one, its tests are skipped, and the end of the build names them.
 * With the environment variable {@code PROGRAMS=required} they fail instead: {@code .ci/run} sets it and installs all of these.
 * With {@code PROGRAMS=path}, only the {@code PATH} is searched, so that a short one hides them.
 */
public enum Program {
    CHROMIUM("chromium", "chromium", "chromium-browser", "google-chrome"),
    CURL("curl", "curl"),
    JQ("jq", "jq"),
    LOGROTATE("logrotate", "logrotate"),
    MAVEN("maven", "mvn"),
    NGINX("nginx-light", "nginx"),
    NODE("nodejs", "node", "nodejs"),
    NPM("npm", "npm"),
    OPENSSL("openssl", "openssl"),
    PROMETHEUS("prometheus", "prometheus"),
    PROMTOOL("prometheus", "promtool"),
    PYTHON("python3-redis", "python3"),
    REDIS_CLI("redis-tools", "redis-cli"),
    REDIS_SERVER("redis-server", "redis-server"),
    SCRIPT("bsdutils", "script"),
    SHELLCHECK("shellcheck", "shellcheck"),
    STRACE("strace", "strace");

    private static final String REQUIRED = "PROGRAMS";
    /** Programs of administrators aren't on everybody's {@code PATH}. */
    private static final List<String> FOLDERS =
            "path".equals(System.getenv(REQUIRED)) ? List.of() : List.of("/usr/sbin", "/sbin");

    final String debianPackage;
    final List<String> names;

    Program(String debianPackage, String... names) {
        this.debianPackage = debianPackage;
        this.names = List.of(names);
    }

    /** Where it is; else the test that asks is skipped, or fails. */
    public String path() {
        return Stream.concat(Stream.of(System.getenv("PATH").split(File.pathSeparator)), FOLDERS.stream())
                .flatMap(folder -> names.stream().map(name -> Path.of(folder, name)))
                .filter(Files::isExecutable)
                .findFirst()
                .orElseThrow(() -> missing("isn't installed"))
                .toString();
    }

    /**
     * Skips the test that asks, or fails it.
     *
     * @param why what is wrong with the program
     */
    public RuntimeException missing(String why) {
        String what = names.get(0) + " " + why;
        if ("required".equals(System.getenv(REQUIRED))) {
            throw new AssertionError(what + ", and " + REQUIRED + " says that this test has to run");
        }
        throw SkippedTests.skip(what + " (Debian's package: " + debianPackage + ")");
    }
}
