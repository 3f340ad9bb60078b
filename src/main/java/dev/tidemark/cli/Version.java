package dev.tidemark.cli;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.IVersionProvider;

/** The line of {@code --version}: the version in the jar's manifest, and the commit that the build has recorded beside this class. */
final class Version implements IVersionProvider {
    private static final Pattern COMMIT = Pattern.compile("([0-9a-f]{8})[0-9a-f]*(-dirty)?");

    @Override
    public String[] getVersion() throws IOException {
        try (InputStream in = Version.class.getResourceAsStream("commit")) {
            String noted = in == null ? "" : new String(in.readAllBytes(), StandardCharsets.UTF_8);
            String version = Version.class.getPackage().getImplementationVersion();
            return new String[] {line(Objects.requireNonNullElse(version, "(not from a jar)"), noted)};
        }
    }

    /** @param noted as {@code git describe} prints a commit; any other text if the build didn't know the commit */
    static String line(String version, String noted) {
        Matcher commit = COMMIT.matcher(noted.strip());
        String name = commit.matches() ? commit.group(1) + (commit.group(2) == null ? "" : " with changes") : "unknown";
        return "tidemark " + version + " (commit " + name + ")";
    }
}
