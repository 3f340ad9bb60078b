package dev.tidemark.archive.queue;

/** Reads concatenated excerpts in memory, as if they were a roll file of any cycle. */
public final class BytesReader extends ExcerptReader {
    private final byte[] bytes;
    private final int[] ends;

    /** @param ends the offset at which each excerpt ends */
    public BytesReader(byte[] bytes, int[] ends) {
        this.bytes = bytes;
        this.ends = ends;
    }

    @Override
    public Found read(int cycle, long wanted) {
        number = wanted;
        if (wanted >= ends.length) {
            return Found.NOTHING;
        }
        start = wanted == 0 ? 0 : ends[(int) wanted - 1];
        end = ends[(int) wanted];
        int length = (int) (end - start);
        System.arraycopy(bytes, (int) start, excerpt.room(length), 0, length);
        return excerpt.check(length) ? Found.EXCERPT : Found.DAMAGED;
    }
}
