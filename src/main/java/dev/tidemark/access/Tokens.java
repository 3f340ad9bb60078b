package dev.tidemark.access;

import dev.tidemark.event.BodyHash;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.settings.Units;
import dev.tidemark.event.text.WholeText;
import dev.tidemark.event.time.PlausibleTimes;
import dev.tidemark.event.time.TimeText;
import java.nio.charset.StandardCharsets;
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
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;

/**
 * The tokens of a file, one entry each:
 *
 * <pre>
 * dashboard: {sha256: "9f86…", read: ["orders/"], expires: "2027-03-01T00:00:00Z"}
 * </pre>
 *
 * A bad entry is left out, and locks nobody else out. Only hashes of tokens
 * are kept. A token is found by its hash, so the time that this takes says nothing about other tokens.
 */
final class Tokens {
    /** Expiry of a token that doesn't expire. */
    static final long NEVER = Units.NONE;

    static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,63}");
    static final List<String> FIELDS =
            List.of("sha256", "read", "append", "write", "consume", "manage", "admin", "metrics", "expires", "syntax");
    /** Beginning of our tokens, by which scanners find one that was committed by mistake. */
    private static final String PREFIX = "tdm_";

    /** Marks an entry whose prefixes mean what {@link Reach} says. A server that takes them literally refuses it. */
    private static final String SYNTAX = "syntax: 2";

    private static final String MERGE = "<<";
    private static final int MERGES_MAX = 8;
    private static final int RANDOM_BYTES = 32;

    /**
     * A token of the file.
     *
     * @param sha256 hash of the token, in hexadecimal
     * @param expiresMs time from which on the token isn't valid; {@link #NEVER} if it doesn't expire
     * @param changes without {@code syntax: 2}, the reach of each prefix that doesn't count literally
     */
    record Entry(String name, String sha256, Rights rights, long expiresMs, List<String> changes) {
        Entry(String name, String sha256, Rights rights, long expiresMs) {
            this(name, sha256, rights, expiresMs, List.of());
        }

        /** A sentence for the operator if the entry may reach other streams than it was written for. */
        Optional<String> changedReach() {
            return changes.isEmpty()
                    ? Optional.empty()
                    : Optional.of(Problem.visible("token '" + name + "' has another reach than before 0.8.0: "
                            + String.join("; ", changes) + ". Add '" + SYNTAX + "' to its entry once that is right"));
        }
    }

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
                : new AccessControl.Grant(
                        entry.name(), entry.rights(), entry.expiresMs(), source, "token:" + entry.name());
    }

    /** A new token of 256 random bits. */
    static String random(SecureRandom random) {
        byte[] bytes = new byte[RANDOM_BYTES];
        random.nextBytes(bytes);
        return PREFIX + Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }

    static String hash(String token) {
        return HexFormat.of().formatHex(BodyHash.sha256(token.getBytes(StandardCharsets.UTF_8)));
    }

    // ---- the file

    /** The good entries of a file. {@code told} gets a sentence for each other one. */
    static List<Entry> parse(String file, Consumer<String> reported) {
        String pasted = WholeText.pasted(file);
        Consumer<String> leftOut = reason -> reported.accept(reason + pasted);
        TokensText text = new TokensText(file);
        text.strayLines().stream()
                .findFirst()
                .ifPresent(line -> leftOut.accept("auth.tokens_file: line " + line
                        + " is left out: an entry has the form NAME: {sha256: …, read: […]}"));
        List<Entry> good = new ArrayList<>();
        text.spans().stream()
                .collect(Collectors.groupingBy(TokensText.Span::name, LinkedHashMap::new, Collectors.toList()))
                .forEach((name, spans) -> {
                    try {
                        good.add(parse(spans));
                    } catch (IllegalArgumentException e) {
                        leftOut.accept(
                                "auth.tokens_file: token '" + Problem.quote(name) + "' is left out: " + e.getMessage());
                    }
                });
        return good;
    }

    /** @throws IllegalArgumentException saying what is wrong with the entries of one name */
    private static Entry parse(List<TokensText.Span> spans) {
        TokensText.Span span = spans.get(0);
        if (spans.size() > 1) {
            throw new IllegalArgumentException("its name is there " + spans.size() + " times; allowed is once");
        }
        if (span.value() == null) {
            throw new IllegalArgumentException("isn't YAML of the form NAME: {sha256: …, read: […]}: " + span.fault());
        }
        if (!(span.value() instanceof MappingNode written)) {
            throw new IllegalArgumentException("has no fields; allowed are " + String.join(", ", FIELDS));
        }
        Map<String, Node> fields = fields(written, MERGES_MAX);
        String hash = plain(fields.get("sha256")).toLowerCase(Locale.ROOT);
        if (!hash.matches("[0-9a-f]{64}")) {
            throw new IllegalArgumentException("sha256 must be 64 hexadecimal digits in quotes");
        }
        Rights rights = new Rights(
                prefixes(fields, "read"),
                prefixes(fields, "append"),
                prefixes(fields, "write"),
                prefixes(fields, "consume"),
                prefixes(fields, "manage"),
                flag(fields, "admin"),
                flag(fields, "metrics"));
        boolean isMarked = !isAbsent(fields.get("syntax"));
        if (isMarked && !plain(fields.get("syntax")).equals("2")) {
            throw new IllegalArgumentException("syntax must be 2");
        }
        List<String> changes = Stream.of("read", "append", "write", "consume", "manage")
                .flatMap(right -> isMarked ? Stream.empty() : asWritten(fields, right).stream())
                .distinct()
                .flatMap(prefix -> Reach.unlessLiteral(prefix).stream())
                .toList();
        return new Entry(span.name(), hash, rights, expires(fields.get("expires")), changes);
    }

    /** The fields of an entry, with those that {@code <<: *other} takes from another one. */
    private static Map<String, Node> fields(MappingNode entry, int mergesLeft) {
        Map<String, Node> own = new HashMap<>();
        for (NodeTuple field : entry.getValue()) {
            String name = plain(field.getKeyNode());
            if (!FIELDS.contains(name) && !name.equals(MERGE)) {
                throw new IllegalArgumentException(
                        "'" + Problem.quote(name) + "' is unknown; allowed are " + String.join(", ", FIELDS));
            }
            if (own.put(name, field.getValueNode()) != null) {
                throw new IllegalArgumentException(name + " is there twice; allowed is once");
            }
        }
        Node merged = own.remove(MERGE);
        if (merged instanceof MappingNode other && mergesLeft > 0) {
            fields(other, mergesLeft - 1).forEach(own::putIfAbsent);
        } else if (merged != null) {
            throw new IllegalArgumentException(
                    MERGE + " must name one other entry, through at most " + MERGES_MAX + " steps");
        }
        return own;
    }

    private static boolean isAbsent(@Nullable Node value) {
        return value == null || value.getTag().equals(Tag.NULL);
    }

    /** In this file alone, an empty prefix means all streams. */
    private static List<String> prefixes(Map<String, Node> fields, String field) {
        return asWritten(fields, field).stream()
                .map(prefix -> prefix.isEmpty() ? Reach.ALL : prefix)
                .toList();
    }

    private static List<String> asWritten(Map<String, Node> fields, String field) {
        Node value = fields.get(field);
        if (isAbsent(value)) {
            return List.of();
        }
        // An empty item mustn't become "", which means all streams.
        if (!(value instanceof SequenceNode list)
                || list.getValue().stream().anyMatch(item -> isAbsent(item) || !(item instanceof ScalarNode))) {
            throw new IllegalArgumentException(field + " must be a list of prefixes, such as [\"orders/\"]");
        }
        return list.getValue().stream().map(Tokens::plain).toList();
    }

    /** A value as it is written, so that the prefix 010 isn't the number 8. Lists and maps aren't spelled out. */
    private static String plain(@Nullable Node value) {
        return value instanceof ScalarNode scalar ? scalar.getValue() : "[…]";
    }

    private static boolean flag(Map<String, Node> fields, String field) {
        Node value = fields.get(field);
        if (value != null && !isAbsent(value) && !value.getTag().equals(Tag.BOOL)) {
            throw new IllegalArgumentException(field + " must be true or false");
        }
        return plain(value).matches("(?i)true|yes|on");
    }

    private static long expires(@Nullable Node value) {
        if (isAbsent(value)) {
            return NEVER;
        }
        String doubt = PlausibleTimes.ANY.doubt(plain(value));
        if (doubt != null) {
            throw new IllegalArgumentException("expires: " + doubt);
        }
        try {
            // Only this parser reads a year after 9999, which `token create --expires` may write.
            return plain(value).startsWith("+")
                    ? Instant.parse(plain(value)).toEpochMilli()
                    : TimeText.parse(plain(value));
        } catch (Problem e) {
            throw new IllegalArgumentException("expires: " + e.detail(), e);
        } catch (DateTimeParseException | ArithmeticException e) {
            throw new IllegalArgumentException("expires must be a time, such as \"2027-03-01T00:00:00Z\"", e);
        }
    }

    /** An entry as it is written in the file. */
    static String written(Entry entry) {
        StringBuilder text = new StringBuilder(entry.name())
                .append(": {sha256: \"")
                .append(entry.sha256())
                .append('"');
        Rights rights = entry.rights();
        text.append(rights.read().isEmpty() ? "" : ", read: " + list(rights.read()));
        text.append(rights.append().isEmpty() ? "" : ", append: " + list(rights.append()));
        text.append(rights.write().isEmpty() ? "" : ", write: " + list(rights.write()));
        text.append(rights.consume().isEmpty() ? "" : ", consume: " + list(rights.consume()));
        text.append(rights.manage().isEmpty() ? "" : ", manage: " + list(rights.manage()));
        text.append(rights.admin() ? ", admin: true" : "").append(rights.metrics() ? ", metrics: true" : "");
        text.append(entry.expiresMs() == NEVER ? "" : ", expires: \"" + Instant.ofEpochMilli(entry.expiresMs()) + "\"");
        boolean needsMark =
                rights.prefixes().anyMatch(prefix -> Reach.unlessLiteral(prefix).isPresent());
        return text.append(needsMark ? ", " + SYNTAX : "").append("}").toString();
    }

    private static String list(List<String> prefixes) {
        return prefixes.stream()
                .map(prefix -> "\"" + prefix.replace("\\", "\\\\").replace("\"", "\\\"") + "\"")
                .collect(Collectors.joining(", ", "[", "]"));
    }
}
