package dev.tidemark.http;

import dev.tidemark.event.filter.Filter;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.time.PlausibleTimes;
import dev.tidemark.event.time.TimeText;
import dev.tidemark.http.exchange.RequestTarget;
import dev.tidemark.read.View;
import dev.tidemark.search.KeyIndexes;
import dev.tidemark.search.NewestBy;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The query of a request, read strictly. An unknown parameter, one given twice, an empty value or a value out of range is a bad request, and the error names
 * the parameter. An invalid value never falls back to a default.
 */
public final class Parameters {
    /** An offset whose {@code +} wasn't percent-encoded, and so arrives as a space. */
    private static final Pattern BARE_OFFSET = Pattern.compile(
            "(?<=[T ]\\d\\d:?\\d\\d[\\d:.,]{0,34}) {1,2}(\\d\\d(:?\\d\\d)?)$", Pattern.CASE_INSENSITIVE);

    private static final Parameters NONE = new Parameters(List.of());

    private final List<String> allowed;
    /** The value of each allowed parameter; null if it is absent. */
    private final @Nullable String[] values;

    private Parameters(List<String> allowed) {
        this.allowed = allowed;
        values = new String[allowed.size()];
    }

    /** @param allowed all names that the route knows */
    public static Parameters of(@Nullable String query, List<String> allowed) {
        if (query == null) {
            return NONE;
        }
        Parameters parameters = new Parameters(allowed);
        String rest = query;
        while (!rest.isEmpty()) {
            int and = rest.indexOf('&');
            String pair = and < 0 ? rest : rest.substring(0, and);
            if (!pair.isEmpty()) {
                parameters.add(pair);
            }
            rest = and < 0 ? "" : rest.substring(and + 1);
        }
        return parameters;
    }

    /** Like {@link #of}, but ignores unknown names. */
    public static Parameters among(@Nullable String query, List<String> known) {
        Parameters parameters = new Parameters(known);
        for (String pair : query == null ? new String[0] : query.split("&", -1)) {
            int equals = pair.indexOf('=');
            if (known.contains(equals < 0 ? pair : pair.substring(0, equals))) {
                parameters.add(pair);
            }
        }
        return parameters;
    }

    /** Reads the fields of a JSON object by the rules of {@link #of}. A null value counts as absent. */
    public static Parameters ofFields(Map<?, ?> fields, List<String> allowed) {
        StreamsBody.allow(fields, allowed);
        Parameters parameters = new Parameters(allowed);
        for (int i = 0; i < allowed.size(); i++) {
            Object value = fields.get(allowed.get(i));
            if (value instanceof Map || value instanceof List || "".equals(value)) {
                throw Problem.badParameter(
                        allowed.get(i),
                        "field '" + allowed.get(i) + "' must be a number, true, false, or a string that isn't empty");
            }
            parameters.values[i] = value == null ? null : value.toString();
        }
        return parameters;
    }

    private void add(String pair) {
        int equals = pair.indexOf('=');
        String name = RequestTarget.decode(equals < 0 ? pair : pair.substring(0, equals), "query", true);
        int index = allowed.indexOf(name);
        if (index < 0) {
            throw Problem.badParameter(
                    name,
                    "unknown parameter '" + Problem.quote(name) + "'; "
                            + (allowed.isEmpty() ? "there is none here" : "allowed are " + String.join(", ", allowed)));
        }
        String value = equals < 0 ? "" : RequestTarget.decode(pair.substring(equals + 1), name, true);
        if (value.isEmpty()) {
            throw Problem.badParameter(name, "parameter '" + name + "' has no value");
        }
        if (values[index] != null) {
            throw Problem.badParameter(name, "parameter '" + name + "' is given twice");
        }
        values[index] = value;
    }

    /** The value, never empty; null if the parameter is absent. */
    @Nullable
    public String text(String name) {
        int index = allowed.indexOf(name);
        return index < 0 ? null : values[index];
    }

    /** The value as a number, written in plain decimal digits; {@code otherwise} if the parameter is absent. */
    public long number(String name, long otherwise, long min, long max) {
        String value = text(name);
        if (value == null) {
            return otherwise;
        }
        long number = isDigits(value) ? parseClamped(value) : -1;
        if (number < min || number > max) {
            String end = max == Long.MAX_VALUE ? " on" : " to " + max;
            throw wrong(name, "a whole number from " + min + end + ", in plain digits");
        }
        return number;
    }

    private static boolean isDigits(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) < '0' || text.charAt(i) > '9') {
                return false;
            }
        }
        return true;
    }

    private Problem wrong(String name, String allowed) {
        String value = Problem.quote(String.valueOf(text(name)));
        return Problem.badParameter(name, "parameter '" + name + "' is '" + value + "'; allowed is " + allowed);
    }

    /** Parses decimal digits. Returns {@link Long#MAX_VALUE} if the number is too large. */
    public static long parseClamped(String digits) {
        try {
            return Long.parseLong(digits);
        } catch (NumberFormatException tooLong) {
            return Long.MAX_VALUE;
        }
    }

    public boolean flag(String name, boolean otherwise) {
        return text(name) == null
                ? otherwise
                : choice(name, "", "true", "false").equals("true");
    }

    /** The value, which must be one of {@code allowed}; {@code otherwise} if the parameter is absent. */
    public String choice(String name, String otherwise, String... allowed) {
        String value = text(name);
        if (value == null) {
            return otherwise;
        }
        if (!List.of(allowed).contains(value)) {
            throw wrong(name, String.join(" or ", allowed));
        }
        return value;
    }

    /** The parameter {@code newest_by}; null if there is none. */
    public @Nullable NewestBy newestBy(KeyIndexes indexes) {
        String text = text(NewestBy.PARAMETER);
        return text == null ? null : new NewestBy(text, indexes);
    }

    /** The filter; null if there is none. */
    public @Nullable Filter filter() {
        String text = text("filter");
        return text == null ? null : Filter.parseNew(text);
    }

    public View view() {
        return choice("view", "live", "live", "sealed").equals("sealed") ? View.SEALED : View.LIVE;
    }

    /** The bound of a range in Unix milliseconds, not below 0, as {@link TimeText#parseBound} reads it; null if the parameter is absent. */
    @Nullable
    Long timeMs(String name) {
        return timeMs(name, PlausibleTimes.ANY);
    }

    /** Like {@link #timeMs(String)}, with other bounds for a bare number. */
    @Nullable
    Long timeMs(String name, PlausibleTimes plausible) {
        String value = text(name);
        if (value == null) {
            return null;
        }
        try {
            long ms = TimeText.parseBound(BARE_OFFSET.matcher(value).replaceFirst("+$1"));
            plausible.check(value);
            return Math.max(0, ms);
        } catch (Problem e) {
            throw Problem.badParameter(name, "parameter '" + name + "': " + e.detail())
                    .causedBy(e);
        }
    }
}
