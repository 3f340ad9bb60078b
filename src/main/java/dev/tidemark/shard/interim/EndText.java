package dev.tidemark.shard.interim;

import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.archive.StripeCount;
import dev.tidemark.archive.format.ProducerCheckpoint;
import dev.tidemark.archive.shared.BinaryFields;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Finish;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.fold.StreamEnd;
import dev.tidemark.keeper.ArchivedState.Archived;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A stream's <i>end</i>, the summary of its archive ({@link StreamEnd}), as Redis stores it for an interim owner. A
 * change of this layout needs another {@link TrustMarker#LAYOUT}. The text has five parts, separated by spaces: the
 * writer's epoch, a rising number, "i" (idle) or "a" (awake), the bytes below in Base64, and the description of the
 * stream's record. The bytes are {@link BinaryFields}:
 *
 * <pre>
 *   bytes:   copied | watermark | missing | finish? | earliest | events | bytes | removed gaps | stripes | [sequence]
 *   stripe:  its count | last ordinal | end ordinal | open ranges | open after | untold gap? | once | [requests | [lacks keys]]
 * </pre>
 *
 * <p>A list has its length in front. A part with "?" is optional, and is stored as a list of none or one. The sequence
 * is optional too, and is simply left out at the end.
 *
 * <p><i>Missing</i> counts the archived events whose files were lost. The fields from <i>earliest</i> to <i>removed
 * gaps</i> are the {@link StreamEnd.Metrics}. The <i>sequence</i> is the text by which writers order their appends, as
 * the newest archived event has it.
 *
 * <p>A stripe's fields from <i>last ordinal</i> to <i>once</i> are those of {@link Archived}. The <i>open ranges</i>
 * are ordinals that aren't archived yet although higher ones are. The <i>untold gap</i> is an archived loss that no
 * event follows. <i>Once</i> is the newest event that was ever archived, even if its file is lost. The last field is a
 * list of up to two arrays. The <i>requests</i> are those of producers and idempotency keys, by which a retry is
 * recognized. <i>Lacks keys</i> is empty, and says that only the keys of the last 15 minutes are there. Those
 * always stay, because a node of 0.7.0 reads the first array alone, and promises them.
 *
 * @param isIdle true if the stream was idle at the write, or about to be. It has woken since if the registry lists it
 * @param copied the position up to which the tier has the stream
 */
public record EndText(StreamRecord record, boolean isIdle, Position copied, StreamEnd end) {

    /** Maximum number of bytes of all requests of producers. More would make each upload expensive. */
    static final int REQUESTS_BYTES_MAX = 256 << 10;

    /** @param number rises with each text of an owner */
    public String format(long epoch, long number) {
        BinaryFields to = new BinaryFields()
                .position(copied)
                .position(end.count().watermark())
                .number(end.count().missing());
        maybe(to, end.finish(), finish -> to.position(finish.id()).text(finish.reason()));
        StreamEnd.Metrics metrics = end.metrics();
        to.position(metrics.earliest()).number(metrics.events()).number(metrics.bytes());
        each(to, metrics.removed(), gap -> write(to, gap));
        to.number(end.stripes().size());
        for (int i = 0; i < end.stripes().size(); i++) {
            write(to, end.count().of(i), end.stripes().get(i));
        }
        if (end.sequence() != null) {
            to.text(end.sequence());
        }
        return epoch + " " + number + (isIdle ? " i " : " a ")
                + Base64.getEncoder().encodeToString(to.end()) + " " + RecordText.description(record);
    }

    private void write(BinaryFields to, StripeCount count, StreamEnd.Stripe stripe) {
        to.number(count.lastOrdinal())
                .number(count.uncounted())
                .number(count.events())
                .number(count.lost())
                .number(count.voided());
        Archived archived = stripe.archived();
        to.number(archived.lastOrdinal()).number(archived.endOrdinal());
        each(to, archived.unarchivedOrdinals(), open -> to.number(open.first()).number(open.last()));
        to.position(archived.unarchivedAfter());
        maybe(to, archived.lossAtEnd(), gap -> write(to, gap));
        to.position(archived.newestEver());
        each(to, requests(stripe), to::bytes);
    }

    /**
     * As much as fits into this stripe's share of the limit. An interim owner refuses the appends whose retries it
     * couldn't recognize.
     */
    private List<byte[]> requests(StreamEnd.Stripe stripe) {
        List<StoredRequest> requests = stripe.requests();
        if (requests == null) {
            return List.of();
        }
        int bytesMax = REQUESTS_BYTES_MAX / end.stripes().size();
        byte[] all = ProducerCheckpoint.encode(requests);
        if (all.length <= bytesMax && !stripe.lacksKeys()) {
            return List.of(all);
        }
        long recentMs =
                requests.stream().mapToLong(StoredRequest::storedMs).max().orElse(0) - StoredRequest.KEY_MS;
        byte[] fewer = ProducerCheckpoint.encode(requests.stream()
                .filter(request -> !request.isKey() || request.storedMs() >= recentMs)
                .toList());
        return fewer.length <= bytesMax ? List.of(fewer, new byte[0]) : List.of();
    }

    private static void write(BinaryFields to, Gap gap) {
        to.position(gap.from()).position(gap.to()).text(gap.reason().name()).number(gap.events());
    }

    private static <T> void each(BinaryFields to, List<T> all, Consumer<T> write) {
        to.number(all.size());
        all.forEach(write);
    }

    private static <T> void maybe(BinaryFields to, @Nullable T one, Consumer<T> write) {
        each(to, one == null ? List.of() : List.of(one), write);
    }

    /** Reads {@link #isIdle} without parsing the rest. */
    static boolean isIdle(String text) {
        return text.startsWith(" i ", text.indexOf(' ', text.indexOf(' ') + 1));
    }

    /** @throws IllegalArgumentException if the text has another form */
    public static EndText parse(String name, String text) {
        String[] parts = text.split(" ", 5);
        StreamRecord record = parts.length < 5 ? null : RecordText.described(name, parts[4]);
        if (record == null) {
            throw new IllegalArgumentException("it has no record");
        }
        try {
            ByteBuffer from = ByteBuffer.wrap(Base64.getDecoder().decode(parts[3]));
            EndText read = new EndText(record, isIdle(text), BinaryFields.position(from), end(from));
            if (from.hasRemaining() || read.end.stripes().size() != record.stripes()) {
                throw new IllegalArgumentException("it doesn't fit its record");
            }
            return read;
        } catch (BufferUnderflowException | NegativeArraySizeException | Problem e) {
            throw new IllegalArgumentException("it is damaged", e);
        }
    }

    private static StreamEnd end(ByteBuffer from) {
        Position watermark = BinaryFields.position(from);
        long missing = BinaryFields.number(from);
        Finish finish = maybe(from, () -> new Finish(BinaryFields.position(from), BinaryFields.text(from)));
        StreamEnd.Metrics metrics = new StreamEnd.Metrics(
                BinaryFields.position(from),
                BinaryFields.number(from),
                BinaryFields.number(from),
                list(from, () -> gap(from)));
        List<StripeCount> counts = new ArrayList<>();
        List<StreamEnd.Stripe> stripes = list(from, () -> {
            counts.add(new StripeCount(
                    BinaryFields.number(from),
                    BinaryFields.number(from),
                    BinaryFields.number(from),
                    BinaryFields.number(from),
                    BinaryFields.number(from)));
            return stripe(from, watermark);
        });
        Map<Integer, StripeCount> used = IntStream.range(0, counts.size())
                .boxed()
                .filter(stripe -> !counts.get(stripe).equals(StripeCount.NONE))
                .collect(Collectors.toMap(stripe -> stripe, counts::get));
        String sequence = from.hasRemaining() ? BinaryFields.text(from) : null;
        return new StreamEnd(stripes, finish, sequence, new ArchiveCount(watermark, used, missing), metrics);
    }

    private static StreamEnd.Stripe stripe(ByteBuffer from, Position watermark) {
        Archived archived = new Archived(
                watermark,
                BinaryFields.number(from),
                BinaryFields.number(from),
                list(from, () -> new OrdinalRange(BinaryFields.number(from), BinaryFields.number(from))),
                BinaryFields.position(from),
                maybe(from, () -> gap(from)),
                BinaryFields.position(from));
        List<byte[]> requests = list(from, () -> BinaryFields.bytes(from));
        return new StreamEnd.Stripe(
                archived, requests.isEmpty() ? null : ProducerCheckpoint.decode(requests.get(0)), requests.size() > 1);
    }

    private static Gap gap(ByteBuffer from) {
        return new Gap(
                BinaryFields.position(from),
                BinaryFields.position(from),
                Gap.Reason.valueOf(BinaryFields.text(from)),
                BinaryFields.number(from));
    }

    private static <T> List<T> list(ByteBuffer from, Supplier<T> read) {
        List<T> all = new ArrayList<>();
        for (long left = BinaryFields.number(from); left > 0; left--) {
            all.add(read.get());
        }
        return all;
    }

    private static <T> @Nullable T maybe(ByteBuffer from, Supplier<T> read) {
        return list(from, read).stream().findFirst().orElse(null);
    }
}
