package dev.tidemark.event.filter;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.Headers;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;

/** Makes payloads as trees and filters as predicates on trees, each with a text in one of its many spellings. */
final class RandomFilters {
    private static final Object MISSING = new Object();
    private static final Object NULL = new Object();

    private static final List<String> NAMES = List.of("a", "b", "ab", "ä", "a b", "", "😀", "q\"'", "0");
    private static final List<String> HEADERS = List.of("a", "ab", "b.a");
    private static final List<String> TEXTS = List.of(
            "", "a", "ab", "aab", "aaab", "b", "ä", "\uffff", "😀", "\\", "\"", "'", "\n", "/", "]", "}", ",", "1",
            "-1.50", "007", "1e1", ".5", "1e", "+", "true");
    private static final List<String> NUMBERS = List.of(
            "0",
            "-0",
            "0.0",
            "0e5",
            "1",
            "1.0",
            "10e-1",
            "0.1E+1",
            "-1",
            "-1.5",
            "-15e-1",
            "7",
            "10",
            "1e1",
            "0.5",
            "0.05",
            "100",
            "99.999",
            "9007199254740993",
            "9007199254740992",
            "1e400",
            "-1e400",
            "1e-400",
            "123456789012345678901234567890.5");
    private static final List<String> SIGNS = List.of("==", "!=", "<", "<=", ">", ">=");

    /** @param value a map, list, string, decimal or boolean, or {@link #NULL} */
    record Written(String text, Object value, SortedMap<String, String> headers) {
        Written(String text, Object value) {
            this(text, value, new TreeMap<>());
        }

        String type() {
            return Headers.join(ContentType.JSON, headers);
        }
    }

    record Rule(String text, Predicate<Written> holds) {}

    private record Side(String text, Function<Written, Object> value) {}

    private final Random random;

    RandomFilters(Random random) {
        this.random = random;
    }

    private <T> T any(List<T> all) {
        return all.get(random.nextInt(all.size()));
    }

    private String space() {
        return random.nextInt(4) > 0 ? "" : any(List.of(" ", "\n", "\t", "\r\n  "));
    }

    private String name() {
        return random.nextInt(3) > 0 ? NAMES.get(random.nextInt(2)) : any(NAMES);
    }

    String quoted(String text, char quote) {
        StringBuilder written = new StringBuilder().append(quote);
        text.codePoints().forEach(point -> {
            if (random.nextInt(5) == 0) {
                Character.toString(point)
                        .chars()
                        .forEach(
                                unit -> written.append((random.nextBoolean() ? "\\u%04x" : "\\u%04X").formatted(unit)));
            } else if (point == '\n') {
                written.append("\\n");
            } else {
                boolean escaped = point == quote || point == '\\' || (point == '/' && random.nextBoolean());
                written.append(escaped ? "\\" : "").appendCodePoint(point);
            }
        });
        return written.append(quote).toString();
    }

    // ---- payloads

    Written payload() {
        Written value = value(0);
        SortedMap<String, String> headers = new TreeMap<>();
        for (int i = random.nextInt(4); i > 0; i--) {
            // No value has a line break. A text that looks like another header takes its place.
            headers.put(any(HEADERS), any(TEXTS).replace("\n", "\",\"a\":\"a"));
        }
        return new Written(space() + value.text + space(), value.value, headers);
    }

    private Written value(int depth) {
        int kind = depth > 2 ? 9 : random.nextInt(5 + 3 * depth);
        if (kind > 3) {
            return literal('"');
        }
        boolean object = kind < 3;
        Map<String, Object> members = new HashMap<>();
        List<Object> elements = new ArrayList<>();
        List<String> parts = new ArrayList<>();
        for (int i = random.nextInt(5); i > 0; i--) {
            Written child = value(depth + 1);
            String name = name();
            members.put(name, child.value);
            elements.add(child.value);
            parts.add(space() + (object ? quoted(name, '"') + space() + ":" + space() : "") + child.text + space());
        }
        String inside = String.join(",", parts) + space();
        return object ? new Written("{" + inside + "}", members) : new Written("[" + inside + "]", elements);
    }

    private Written literal(char quote) {
        int kind = random.nextInt(9);
        if (kind < 4) {
            String text = any(TEXTS);
            return new Written(quoted(text, quote), text);
        }
        String number = any(NUMBERS);
        return kind < 8
                ? new Written(number, new BigDecimal(number))
                : any(List.of(new Written("true", true), new Written("false", false), new Written("null", NULL)));
    }

    // ---- filters

    Rule filter() {
        return joined(0, true);
    }

    private Rule joined(int depth, boolean any) {
        Rule rule = any ? joined(depth, false) : basic(depth);
        if (random.nextInt(4) > 0) {
            return rule;
        }
        Rule next = any ? joined(depth, false) : basic(depth);
        return new Rule(
                rule.text + (any ? "||" : "&&") + next.text,
                any ? rule.holds.or(next.holds) : rule.holds.and(next.holds));
    }

    private Rule basic(int depth) {
        int kind = random.nextInt(10);
        Rule rule = kind == 0 && depth < 1
                ? bracketed(joined(depth + 1, true))
                : kind < 3 ? exists() : kind < 5 ? search() : comparison();
        if (random.nextInt(5) == 0) {
            rule = new Rule("!" + space() + (kind < 5 ? rule : bracketed(rule)).text, rule.holds.negate());
        }
        return new Rule(space() + rule.text + space(), rule.holds);
    }

    private Rule bracketed(Rule rule) {
        return new Rule("(" + rule.text + ")", rule.holds);
    }

    private Rule exists() {
        Side path = path();
        return new Rule(path.text, payload -> !MISSING.equals(path.value.apply(payload)));
    }

    private Side header() {
        String name = any(HEADERS);
        String written = quoted(random.nextBoolean() ? name : name.toUpperCase(Locale.ROOT), quote());
        return new Side("header(" + space() + written + space() + ")", event -> member(event.headers, name));
    }

    private Side path() {
        if (random.nextInt(5) == 0) {
            return header();
        }
        Side path = new Side("@", Written::value);
        for (int i = any(List.of(0, 1, 1, 1, 1, 2, 2, 3)); i > 0; i--) {
            String name = name();
            int index = random.nextInt(-3, 3);
            boolean named = random.nextInt(4) > 0;
            String step = !named
                    ? "[" + index + "]"
                    : name.matches("[a-zä😀]+") && random.nextBoolean()
                            ? "." + name
                            : "[" + quoted(name, quote()) + "]";
            path = new Side(
                    path.text + space() + step,
                    path.value.andThen(value -> named ? member(value, name) : element(value, index)));
        }
        return path;
    }

    private char quote() {
        return random.nextBoolean() ? '"' : '\'';
    }

    private static Object member(Object value, String name) {
        return value instanceof Map<?, ?> members && members.containsKey(name) ? members.get(name) : MISSING;
    }

    private static Object element(Object value, int index) {
        return value instanceof List<?> all && index < all.size() && -index <= all.size()
                ? all.get(Math.floorMod(index, all.size()))
                : MISSING;
    }

    private Side searched() {
        return random.nextInt(5) == 0 ? new Side("text(" + space() + "@" + space() + ")", Written::text) : path();
    }

    /** A comparison of one path with a number. The rule holds for the payloads that the filter must count as incomparable. */
    Rule clash() {
        Side path = path();
        boolean converts = random.nextBoolean();
        String text =
                (converts ? "number(" + path.text + ")" : path.text) + any(List.of("==", "<", ">=")) + any(NUMBERS);
        return new Rule(text, payload -> {
            Object value = path.value.apply(payload);
            return !MISSING.equals(value)
                    && !NULL.equals(value)
                    && !((converts ? number(value) : value) instanceof BigDecimal);
        });
    }

    /** A search for a letter that no escape has, so that the payload has it only if one of its strings or names does. */
    private Rule hasText() {
        String wanted = any(List.of("ä", "Ä"));
        boolean anyCase = random.nextBoolean();
        return new Rule(
                (anyCase ? "has_text_any_case(" : "has_text(") + space() + "@," + space() + quoted(wanted, quote())
                        + space() + ")",
                payload -> (anyCase || wanted.equals("ä")) && payload.text.matches("(?s).*(ä|u00[eE]4).*"));
    }

    private Rule search() {
        if (random.nextInt(5) == 0) {
            return hasText();
        }
        Side side = searched();
        Written wanted = literal(quote());
        String arguments = "(" + space() + side.text + space() + "," + space() + wanted.text + space() + ")";
        if (wanted.value instanceof String text && random.nextBoolean()) {
            return new Rule(
                    "starts_with" + arguments,
                    payload -> side.value.apply(payload) instanceof String all && all.startsWith(text));
        }
        return new Rule("contains" + arguments, payload -> contains(side.value.apply(payload), wanted.value));
    }

    private static boolean contains(Object value, Object wanted) {
        return value instanceof List<?> all
                ? all.stream().anyMatch(element -> same(element, wanted))
                : value instanceof String text && wanted instanceof String part && text.contains(part);
    }

    private Rule comparison() {
        Side path = path();
        Side side = random.nextInt(4) == 0
                ? new Side("number(" + path.text + ")", path.value.andThen(RandomFilters::number))
                : searched();
        Written written = literal(quote());
        Side literal = new Side(written.text, payload -> written.value);
        boolean swapped = random.nextInt(4) == 0;
        Side left = swapped ? literal : side;
        Side right = swapped ? side : literal;
        String sign = any(SIGNS);
        return new Rule(
                left.text + space() + sign + space() + right.text,
                payload -> holds(left.value.apply(payload), sign, right.value.apply(payload)));
    }

    private static Object number(Object value) {
        try {
            return value instanceof String text ? new BigDecimal(text) : value instanceof BigDecimal ? value : MISSING;
        } catch (NumberFormatException none) {
            return MISSING;
        }
    }

    private static boolean holds(Object left, String sign, Object right) {
        return switch (sign) {
            case "==" -> same(left, right);
            case "!=" -> !same(left, right);
            case "<" -> less(left, right);
            case ">" -> less(right, left);
            case "<=" -> less(left, right) || same(left, right);
            default -> less(right, left) || same(left, right);
        };
    }

    private static boolean same(Object left, Object right) {
        return (left instanceof BigDecimal one && right instanceof BigDecimal other)
                ? one.compareTo(other) == 0
                : left.equals(right);
    }

    private static boolean less(Object left, Object right) {
        if (left instanceof String one && right instanceof String other) {
            return Arrays.compare(one.codePoints().toArray(), other.codePoints().toArray()) < 0;
        }
        return left instanceof BigDecimal one && right instanceof BigDecimal other && one.compareTo(other) < 0;
    }
}
