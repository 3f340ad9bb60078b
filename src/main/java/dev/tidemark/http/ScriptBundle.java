package dev.tidemark.http;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Joins a JavaScript module of the jar and its imports into one file, which works wherever it is saved. The build needs no bundler that way. Each import has to
 * fit on one line and rename nothing, and the top-level names of all modules have to differ.
 */
final class ScriptBundle {
    private static final Pattern LINK = Pattern.compile("(import|export) (\\{.*}) from '(.+)';");
    private static final String EXPORT = "export ";

    private final StringBuilder joined = new StringBuilder();
    private final Set<URI> included = new HashSet<>();

    private ScriptBundle() {}

    /** @param entry the resource of a module that only passes on the exports of others */
    static byte[] of(String entry) {
        ScriptBundle bundle = new ScriptBundle();
        URI module = URI.create(entry);
        for (String line : lines(module)) {
            Matcher link = LINK.matcher(line);
            if (link.matches()) {
                bundle.include(module.resolve(link.group(3)));
                bundle.joined.append(EXPORT).append(link.group(2)).append(";\n\n");
            } else {
                bundle.joined.append(line).append('\n');
            }
        }
        return bundle.joined.toString().getBytes(StandardCharsets.UTF_8);
    }

    /** Adds a module after those that it imports. */
    private void include(URI module) {
        if (!included.add(module)) {
            return;
        }
        StringBuilder own = new StringBuilder();
        for (String line : lines(module)) {
            Matcher link = LINK.matcher(line);
            if (link.matches()) {
                include(module.resolve(link.group(3)));
            } else if (!line.startsWith("/** @import ")) {
                own.append(line, line.startsWith(EXPORT) ? EXPORT.length() : 0, line.length())
                        .append('\n');
            }
        }
        joined.append(own).append('\n');
    }

    private static List<String> lines(URI module) {
        String name = module.getPath();
        try (InputStream in = Objects.requireNonNull(ScriptBundle.class.getResourceAsStream(name), name)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
