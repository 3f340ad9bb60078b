package dev.tidemark.event.filter;

import dev.tidemark.event.id.Problem;
import java.util.stream.Stream;

/** A condition on an event's payload and headers. A filter never fails on an event. Immutable. */
public final class Filter {
    final Condition condition;
    final PathTree paths;

    private final String text;
    private final boolean usesHeaders;

    Filter(String text, Condition condition, PathTree paths, boolean usesHeaders) {
        this.usesHeaders = usesHeaders;
        this.text = text;
        this.condition = condition;
        this.paths = paths;
    }

    /** @throws Problem bad request, with the position, the cause and an example */
    public static Filter parse(String text) {
        return new FilterParser(text).filter();
    }

    /** Like {@link #parse}, for a filter that a client has just sent. Also refuses comparisons that no header can pass, which a stored filter may have. */
    public static Filter parseNew(String text) {
        return new FilterParser(text).newFilter();
    }

    /** The filter as it was written. */
    public String text() {
        return text;
    }

    /** True if the filter has {@code header()}. */
    public boolean usesHeaders() {
        return usesHeaders;
    }

    /** The names with which the filter's paths begin, such as {@code a} for {@code @.a.b}. */
    public Stream<String> firstNames() {
        return paths.names();
    }

    /** The refusal of {@code header()} on a collection, where it would never find anything. */
    public static Problem headersOfCollection(String parameter) {
        return Problem.badParameter(
                parameter,
                parameter + " can't use header() on a collection, whose copies have the headers in their payload; "
                        + "write @.headers.type or @.headers['x-id']");
    }

    @Override
    public String toString() {
        return text;
    }
}
