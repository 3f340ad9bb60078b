package dev.tidemark.remote.wire;

import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The binary form of one type. Any thread.
 *
 * @param absent returns the value of a component or an argument that the sender's version doesn't have
 */
record Codec(
        BiConsumer<WireOut, @Nullable Object> writer,
        Function<WireIn, @Nullable Object> reader,
        Supplier<@Nullable Object> absent) {

    /** The codec of values that are never null. */
    static <T> Codec of(
            Class<T> type,
            BiConsumer<WireOut, T> writer,
            Function<WireIn, T> reader,
            Supplier<@Nullable Object> absent) {
        return new Codec((out, value) -> writer.accept(out, type.cast(value)), reader::apply, absent);
    }

    void write(WireOut out, @Nullable Object value) {
        writer.accept(out, value);
    }

    @Nullable
    Object read(WireIn in) {
        return reader.apply(in);
    }

    /** This codec with a byte in front: 0 for null, and 1 before a value. */
    Codec orNull(boolean nullIfAbsent) {
        return new Codec(
                (out, value) -> {
                    out.octet(value == null ? 0 : 1);
                    if (value != null) {
                        write(out, value);
                    }
                },
                in -> in.octet() == 0 ? null : read(in),
                nullIfAbsent ? () -> null : absent);
    }
}
