package dev.tidemark.http.exchange;

import io.vertx.core.http.HttpHeaders;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The form of response that a client wants, from its {@code Accept} header. */
@SuppressWarnings("ImmutableEnumChecker") // all fields are immutable
public enum Accept {
    JSON("application/json"),
    NDJSON("application/x-ndjson", "application/ndjson", "application/jsonl"),
    EVENT_STREAM("text/event-stream");

    private static final Pattern QUALITY = Pattern.compile(";\\s*[qQ]=([^;]*)");

    /** Media type of responses in this form. */
    final CharSequence mediaType;

    private final List<String> accepted;

    Accept(String... accepted) {
        this.accepted = List.of(accepted);
        mediaType = HttpHeaders.createOptimized(accepted[0]);
    }

    /**
     * The form with the highest quality. Among equals, a named type goes before a wildcard, and then the first one wins. JSON if the header
     * is absent or names none of the forms.
     */
    public static Accept of(@Nullable String header) {
        if (header == null || header.equals("*/*") || header.equals("application/json")) {
            return JSON;
        }
        Accept best = JSON;
        double bestWeight = 0;
        for (String range : header.split(",", -1)) {
            String type = range.split(";", 2)[0].trim().toLowerCase(Locale.ROOT);
            double quality = quality(range);
            for (Accept form : values()) {
                boolean named = form.accepted.contains(type);
                boolean anything = form == JSON && (type.equals("*/*") || type.equals("application/*"));
                double weight = quality + (named ? 0.0001 : 0);
                if (quality > 0 && weight > bestWeight && (named || anything)) {
                    best = form;
                    bestWeight = weight;
                }
            }
        }
        return best;
    }

    static double quality(String range) {
        Matcher quality = QUALITY.matcher(range);
        try {
            return quality.find() ? Double.parseDouble(quality.group(1)) : 1;
        } catch (NumberFormatException e) {
            return 0;
        }
    }
}
