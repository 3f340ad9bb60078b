package dev.tidemark.event.filter;

import dev.tidemark.event.BodyHash;
import dev.tidemark.event.ReservedType;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Takes from events what a count needs, in one walk of each payload: a match, a number and a key. One thread at a time. */
public final class Measure {
    public static final String VALUE = "value";
    public static final String BY = "by";

    /** Sums and numbers are exact up to this precision, which bounds their memory. */
    public static final MathContext PRECISION = new MathContext(64, RoundingMode.HALF_EVEN);

    private final @Nullable Filter filter;
    private final Condition.@Nullable Operand value;
    private final Condition.@Nullable Operand by;
    private final Payload payload;
    private final MessageDigest digest = BodyHash.digest();

    // The results for the last event.
    private @Nullable BigDecimal number;
    private @Nullable Key key;
    private boolean incomparable;

    /**
     * Parses the three parameters, each of which may be null.
     *
     * @throws Problem bad request, with the parameter, the cause and an example
     */
    public Measure(@Nullable String filter, @Nullable String value, @Nullable String by) {
        PathTree root = new PathTree();
        root.numberFrom(0);
        this.filter = filter == null ? null : new FilterParser(filter, root).newFilter();
        this.value = value == null ? null : FilterParser.value(VALUE, value, root);
        this.by = by == null ? null : FilterParser.key(BY, by, root);
        payload = new Payload(root);
    }

    /** See {@link Filter#firstNames}. */
    public Stream<String> firstNames() {
        return payload.firstNames();
    }

    public boolean hasValue() {
        return value != null;
    }

    public boolean hasKey() {
        return by != null;
    }

    /** The name of a parameter that has {@code header()}; null if none has. */
    public @Nullable String parameterWithHeader() {
        if (filter != null && filter.usesHeaders()) {
            return "filter";
        }
        return value != null && !value.isInPayload() ? VALUE : by != null && !by.isInPayload() ? BY : null;
    }

    /**
     * Examines an event, whose payload is {@code length} bytes of {@code source}. True if the event counts. The server's own
     * events, such as blanks, match no filter, and have neither number nor key.
     */
    public boolean examine(String type, byte[] source, int from, int length) {
        number = null;
        key = null;
        incomparable = false;
        if (ReservedType.is(type)) {
            return filter == null;
        }
        payload.load(type, source, from, from + length);
        if (filter != null && !filter.condition.holds(payload)) {
            incomparable = payload.incomparable;
            return false;
        }
        if (value != null) {
            Value found = value.in(payload);
            number = found.asNumber(PRECISION);
            incomparable = number == null && !found.isAbsent() && !found.isNull();
        }
        key = by == null ? null : Key.of(by.in(payload), digest);
        return true;
    }

    /** The last event's number; null if it has none. */
    public @Nullable BigDecimal number() {
        return number;
    }

    /** The last event's key; null if it has none. */
    public @Nullable Key key() {
        return key;
    }

    /** The UTF-8 of the last event's key, which must exist. */
    public byte[] keyText() {
        Value found = Objects.requireNonNull(by).in(payload);
        return Arrays.copyOfRange(found.bytes, found.from, found.to);
    }

    /** True if the last event had a value of another type than the filter or the number needs. */
    public boolean wasIncomparable() {
        return incomparable;
    }

    /** Lets go of the last event's bytes. */
    public void release() {
        payload.unload();
    }
}
