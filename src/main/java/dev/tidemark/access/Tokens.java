package dev.tidemark.access;

import dev.tidemark.event.id.Problem;
import dev.tidemark.event.settings.Units;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;
import org.yaml.snakeyaml.error.YAMLException;

/**
 * The tokens of a file, one entry each:
 *
 * <pre>
 * dashboard: {sha256: "9f86…", read: ["orders/"], expires: "2027-03-01T00:00:00Z"}
 * </pre>
 *
 * An entry begins at the start of a line, and is read by itself. So a bad one is left out, and locks nobody else out. Only hashes of tokens
 * are kept. A token is found by its hash, so the time that this takes says nothing about other tokens.
 */
final class Tokens {
    private static final Logger LOG = LoggerFactory.getLogger(Tokens.class);
    /** Expiry of a token that doesn't expire. */
    static final long NEVER = Units.NONE;

    static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,63}");
    private static final Pattern FIRST_LINE = Pattern.compile("([^\\s#:]++)[ \t]*+:");
    private static final Pattern NO_CONTENT = Pattern.compile("\\uFEFF?(?:#|---|\\.\\.\\.|\\{}|$)");
    private static final Pattern BEHIND_LINE = Pattern.compile("(?<=\n)|(?<=\r)(?!\n)");
    private static final List<String> FIELDS = List.of("sha256", "read", "write", "admin", "metrics", "expires");
    /** Beginning of our tokens, by which scanners find one that was committed by mistake. */
    private static final String PREFIX = "tdm_";

    private static final int RANDOM_BYTES = 32;

    /**
     * A token of the file.
     *
     * @param sha256 hash of the token, in hexadecimal
     * @param expiresMs time from which on the token isn't valid; {@link #NEVER} if it doesn't expire
     */
    record Entry(String name, String sha256, Rights rights, long expiresMs) {}

    private final Map<String, Entry> byHash = new HashMap<>();

    Tokens(Collection<Entry> entries) {
        entries.forEach(entry -> byHash.put(entry.sha256(), entry));
    }

    Tokens and(List<Entry> more) {
        List<Entry> all = new ArrayList<>(more);
        all.addAll(byHash.values());
        return new Tokens(all);
    }

    AccessControl.@Nullable Grant find(String token, long nowMs, Object source) {
        Entry entry = byHash.get(hash(token));
        return entry == null || entry.expiresMs() <= nowMs
                ? null
                : new AccessControl.Grant(entry.name(), entry.rights(), entry.expiresMs(), source);
    }

    /** A new token of 256 random bits. */
    static String random(SecureRandom random) {
        byte[] bytes = new byte[RANDOM_BYTES];
        random.nextBytes(bytes);
        return PREFIX + Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }

    static String hash(String token) {
        try {
            byte[] hash = MessageDigest.getInstance("SHA-256").digest(token.getBytes(StandardCharsets.UTF_8));
            return HexFormat.of().formatHex(hash);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JDK has SHA-256", e);
        }
    }

    // ---- the file

    /** The place of an entry in the text of a file, from its name to the end of its last indented line. */
    private record Span(String name, int from, int to) {}

    private static List<Span> spans(String file) {
        List<Span> spans = new ArrayList<>();
        Span open = null;
        int end = 0;
        for (String line : BEHIND_LINE.split(file, -1)) {
            end += line.length();
            if (line.isBlank() || line.stripLeading().startsWith("#")) {
                continue;
            }
            Matcher first = FIRST_LINE.matcher(line);
            if (first.lookingAt()) {
                open = new Span(first.group(1), end - line.length(), end);
                spans.add(open);
            } else if (open != null && Character.isWhitespace(line.charAt(0))) {
                spans.set(spans.size() - 1, new Span(open.name, open.from, end));
            } else {
                open = null;
            }
        }
        return spans;
    }

    /** The entries of a file as they are written, by name. */
    static Map<String, String> entries(String file) {
        return spans(file).stream()
                .collect(Collectors.groupingBy(
                        Span::name,
                        LinkedHashMap::new,
                        Collectors.mapping(span -> file.substring(span.from, span.to), Collectors.joining("\n"))));
    }

    /** The text of a file without the entries of that name. */
    static String without(String file, String name) {
        StringBuilder rest = new StringBuilder();
        int kept = 0;
        for (Span span : spans(file)) {
            if (span.name.equals(name)) {
                rest.append(file, kept, span.from);
                kept = span.to;
            }
        }
        return rest.append(file, kept, file.length()).toString();
    }

    /** The good entries of a file. The log names the others. */
    static List<Entry> parse(String file) {
        return parse(file, reason -> LOG.error("{}", reason));
    }

    /** The good entries of a file. {@code leftOut} gets a sentence for each other one. */
    static List<Entry> parse(String file, Consumer<String> leftOut) {
        List<String> lines = file.lines().toList();
        IntStream.range(0, lines.size())
                .filter(i -> isStray(lines.get(i)))
                .findFirst()
                .ifPresent(i -> leftOut.accept("auth.tokens_file: line " + (i + 1)
                        + " is left out: an entry has the form NAME: {sha256: …, read: […]}"));
        List<Entry> good = new ArrayList<>();
        entries(file).forEach((name, text) -> {
            try {
                good.add(parse(name, text));
            } catch (IllegalArgumentException e) {
                leftOut.accept("auth.tokens_file: token '" + Problem.quote(name) + "' is left out: " + e.getMessage());
            }
        });
        return good;
    }

    /** True for a line that is no entry, no part of one, and no comment or empty document of YAML. */
    private static boolean isStray(String line) {
        return !line.isBlank()
                && !Character.isWhitespace(line.charAt(0))
                && !FIRST_LINE.matcher(line).lookingAt()
                && !NO_CONTENT.matcher(line).lookingAt();
    }

    /** @throws IllegalArgumentException saying what is wrong */
    static Entry parse(String name, String text) {
        Object value;
        try {
            LoaderOptions options = new LoaderOptions();
            options.setAllowDuplicateKeys(false);
            Map<?, ?> entry = new Yaml(new SafeConstructor(options)).load(text);
            value = entry.values().iterator().next();
        } catch (YAMLException | ClassCastException e) {
            throw new IllegalArgumentException("isn't YAML of the form NAME: {sha256: …, read: […]}", e);
        }
        if (!(value instanceof Map<?, ?> fields)) {
            throw new IllegalArgumentException("has no fields; allowed are " + String.join(", ", FIELDS));
        }
        for (Object field : fields.keySet()) {
            if (!FIELDS.contains(plain(field))) {
                throw new IllegalArgumentException(
                        "'" + Problem.quote(plain(field)) + "' is unknown; allowed are " + String.join(", ", FIELDS));
            }
        }
        String hash = plain(fields.get("sha256"));
        if (!hash.matches("[0-9a-f]{64}")) {
            throw new IllegalArgumentException("sha256 must be 64 hexadecimal digits in quotes");
        }
        Rights rights = new Rights(
                prefixes(fields, "read"), prefixes(fields, "write"), flag(fields, "admin"), flag(fields, "metrics"));
        return new Entry(name, hash, rights, expires(fields.get("expires")));
    }

    private static List<String> prefixes(Map<?, ?> fields, String field) {
        Object value = fields.get(field);
        if (value == null) {
            return List.of();
        }
        if (!(value instanceof List<?> list)) {
            throw new IllegalArgumentException(field + " must be a list of prefixes, such as [\"orders/\"]");
        }
        return list.stream().map(Tokens::plain).toList();
    }

    /** A value as text. Lists and maps aren't spelled out, because with aliases they can contain themselves. */
    private static String plain(@Nullable Object value) {
        return value instanceof Collection || value instanceof Map ? "[…]" : String.valueOf(value);
    }

    private static boolean flag(Map<?, ?> fields, String field) {
        Object value = fields.get(field);
        if (value != null && !(value instanceof Boolean)) {
            throw new IllegalArgumentException(field + " must be true or false");
        }
        return Boolean.TRUE.equals(value);
    }

    private static long expires(@Nullable Object value) {
        if (value == null) {
            return NEVER;
        }
        try {
            return Instant.parse(plain(value)).toEpochMilli();
        } catch (DateTimeParseException | ArithmeticException e) {
            throw new IllegalArgumentException("expires must be a time in quotes, such as \"2027-03-01T00:00:00Z\"", e);
        }
    }

    /** An entry as it stands in the file. */
    static String written(Entry entry) {
        StringBuilder text = new StringBuilder(entry.name())
                .append(": {sha256: \"")
                .append(entry.sha256())
                .append('"');
        Rights rights = entry.rights();
        text.append(rights.read().isEmpty() ? "" : ", read: " + list(rights.read()));
        text.append(rights.write().isEmpty() ? "" : ", write: " + list(rights.write()));
        text.append(rights.admin() ? ", admin: true" : "").append(rights.metrics() ? ", metrics: true" : "");
        text.append(entry.expiresMs() == NEVER ? "" : ", expires: \"" + Instant.ofEpochMilli(entry.expiresMs()) + "\"");
        return text.append("}").toString();
    }

    private static String list(List<String> prefixes) {
        return prefixes.stream()
                .map(prefix -> "\"" + prefix.replace("\\", "\\\\").replace("\"", "\\\"") + "\"")
                .collect(Collectors.joining(", ", "[", "]"));
    }
}
