package dev.tidemark.runtime;

/**
 * Distinguishes the failed allocation of one large array from an exhausted heap. A heap may lack that much contiguous space although half of it is free. Then
 * only the request that needs the array fails, and everything else continues.
 */
public final class HeapRoom {
    private static final int LARGE_BYTES = 1 << 20;

    private HeapRoom() {}

    /**
     * Throws {@code noRoom} again unless the array was large.
     *
     * @param bytes size of the array
     */
    public static void throwUnlessLarge(OutOfMemoryError noRoom, long bytes) {
        if (bytes < LARGE_BYTES) {
            throw noRoom;
        }
    }
}
