package dev.tidemark.ingest;

import dev.tidemark.event.EventKey;
import dev.tidemark.event.Producer;
import dev.tidemark.event.id.Problem;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The headers that make a request exactly-once, as sent; null for a missing one.
 *
 * @param id {@code Producer-Id}
 * @param epoch {@code Producer-Epoch}
 * @param seq {@code Producer-Seq}
 * @param key {@code Idempotency-Key}
 */
public record ProducerHeaders(
        @Nullable String id,
        @Nullable String epoch,
        @Nullable String seq,
        @Nullable String key) {
    public static final String ID = "Producer-Id";
    public static final String EPOCH = "Producer-Epoch";
    public static final String SEQ = "Producer-Seq";
    public static final String KEY = "Idempotency-Key";
    public static final ProducerHeaders NONE = new ProducerHeaders(null, null, null, null);

    /** Greatest epoch and seq: 2^53 - 1, so that every JSON reader can hold them. */
    static final long NUMBER_MAX = (1L << 53) - 1;

    private static final int DIGITS_MAX = 16;

    /**
     * The producer that sent the request; null if the headers name none.
     *
     * @throws Problem naming the header that is wrong or missing, and what is allowed
     */
    @Nullable
    Producer producer() {
        if (id == null && epoch == null && seq == null) {
            return key == null ? null : Producer.idempotencyKey(text(KEY, key));
        }
        if (key != null) {
            throw Problem.badParameter(
                    KEY, "header " + KEY + " can't stand together with " + ID + ", " + EPOCH + " and " + SEQ);
        }
        if (id == null || epoch == null || seq == null) {
            throw incomplete();
        }
        return new Producer(text(ID, id), number(EPOCH, epoch), number(SEQ, seq));
    }

    /**
     * The member of a spread stream that takes a request with these headers.
     *
     * @param connection see {@link AppendRequest#connection}
     * @throws Problem if the headers are wrong
     */
    public int memberAmong(int members, String connection) {
        return StreamWriter.stripeOf(producer(), connection, members);
    }

    private Problem incomplete() {
        List<String> missing = Stream.of(id == null ? ID : "", epoch == null ? EPOCH : "", seq == null ? SEQ : "")
                .filter(header -> !header.isEmpty())
                .toList();
        return Problem.badParameter(
                missing.get(0),
                "header " + String.join(" and ", missing) + " is missing: " + ID + ", " + EPOCH + " and " + SEQ
                        + " come together");
    }

    private static boolean isNumber(String value) {
        boolean isNumber = !value.isEmpty() && value.length() <= DIGITS_MAX;
        for (int i = 0; isNumber && i < value.length(); i++) {
            isNumber = value.charAt(i) >= '0' && value.charAt(i) <= '9';
        }
        return isNumber;
    }

    private static String text(String header, String value) {
        if (!EventKey.isValid(value)) {
            throw Problem.badParameter(
                    header,
                    "header " + header + " is '" + Problem.quote(value) + "'; allowed are 1 to " + EventKey.LENGTH_MAX
                            + " printable ASCII characters");
        }
        return value;
    }

    private static long number(String header, String value) {
        long number = isNumber(value) ? Long.parseLong(value) : -1;
        if (number < 0 || number > NUMBER_MAX) {
            throw Problem.badParameter(
                    header,
                    "header " + header + " is '" + Problem.quote(value) + "'; allowed are decimal digits, 0 to "
                            + NUMBER_MAX);
        }
        return number;
    }
}
