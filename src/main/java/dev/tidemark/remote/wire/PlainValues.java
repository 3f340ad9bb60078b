package dev.tidemark.remote.wire;

import dev.tidemark.event.id.Problem;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Encodes values that are declared as {@code Object}, such as the fields of a problem. Allowed are the types of JSON.
 * Each value begins with a letter for its type.
 */
final class PlainValues {
    private static final int DEPTH_MAX = 16;

    private PlainValues() {}

    static void write(WireOut out, @Nullable Object value) {
        if (value == null) {
            out.octet('0');
        } else if (value instanceof Boolean flag) {
            out.octet(flag ? 't' : 'f');
        } else if (value instanceof Integer || value instanceof Long) {
            out.octet(value instanceof Long ? 'l' : 'i');
            out.number(((Number) value).longValue());
        } else if (value instanceof Number number) {
            out.octet('d');
            out.number(Double.doubleToRawLongBits(number.doubleValue()));
        } else if (value instanceof String text) {
            out.octet('s');
            out.text(text);
        } else if (value instanceof List<?> list) {
            out.octet('[');
            out.number(list.size());
            list.forEach(each -> write(out, each));
        } else if (value instanceof Map<?, ?> map) {
            out.octet('{');
            writeFields(out, map);
        } else {
            throw new IllegalArgumentException(value.getClass() + " can't be sent as an Object; allowed are numbers,"
                    + " Boolean, String, and lists and maps of these");
        }
    }

    private static void writeFields(WireOut out, Map<?, ?> fields) {
        out.number(fields.size());
        fields.forEach((key, each) -> {
            out.text((String) key);
            write(out, each);
        });
    }

    static @Nullable Object read(WireIn in) {
        return read(in, 0);
    }

    private static @Nullable Object read(WireIn in, int depth) {
        if (depth > DEPTH_MAX) {
            throw new IllegalArgumentException("values are nested more than " + DEPTH_MAX + " deep");
        }
        int letter = in.octet();
        return switch (letter) {
            case '0' -> null;
            case 't', 'f' -> letter == 't';
            case 'i' -> in.integer();
            case 'l' -> in.number();
            case 'd' -> Double.longBitsToDouble(in.number());
            case 's' -> in.text();
            case '[' -> list(in, depth + 1);
            case '{' -> fields(in, depth + 1);
            default -> throw new IllegalArgumentException("no value has the type " + letter);
        };
    }

    private static List<@Nullable Object> list(WireIn in, int depth) {
        List<@Nullable Object> list = new ArrayList<>();
        for (int left = in.count(); left > 0; left--) {
            list.add(read(in, depth));
        }
        return list;
    }

    private static Map<String, @Nullable Object> fields(WireIn in, int depth) {
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        for (int left = in.count(); left > 0; left--) {
            fields.put(in.text(), read(in, depth));
        }
        return fields;
    }

    static void writeProblem(WireOut out, Problem problem) {
        out.text(problem.kind().name());
        out.text(problem.detail());
        writeFields(out, problem.fields());
    }

    /** Reads a problem. A kind that only a later version has becomes an internal error. */
    static Problem problem(WireIn in) {
        String name = in.text();
        Problem.Kind kind = Arrays.stream(Problem.Kind.values())
                .filter(known -> known.name().equals(name))
                .findFirst()
                .orElse(Problem.Kind.INTERNAL);
        Problem problem = new Problem(kind, in.text());
        for (Map.Entry<String, @Nullable Object> field : fields(in, 0).entrySet()) {
            problem = problem.with(field.getKey(), Objects.requireNonNullElse(field.getValue(), ""));
        }
        return problem;
    }
}
