package dev.tidemark.edge;

import java.util.function.LongConsumer;

/** The output of another connection, for tests outside this package. */
public final class OtherOutput {
    private OtherOutput() {}

    /** The result sets the number of bytes that the connection holds. */
    public static LongConsumer in(ConnectionMemory memory) {
        return memory.share(() -> {})::holds;
    }
}
