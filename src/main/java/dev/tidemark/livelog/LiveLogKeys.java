package dev.tidemark.livelog;

import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.id.StripeId;

/**
 * Names of Tidemark's keys in Redis. Keys that are used together share a hash tag. Stream names are percent-encoded where they would end a tag early, so that
 * different names never collide.
 *
 * <pre>
 *   tidemark:owner                                    string  id of the data directory that owns the prefix
 *   tidemark:streams                                  hash    stream name -> description (a copy)
 *   tidemark:progress                                 hash    marks that expose an older copy, only of a single server
 *   tidemark:deleted                                  hash    generation -> tombstone, only in a shard
 *   tidemark:ends                                     hash    stream name -> where its archive ends, only in a shard
 *   tidemark:{&lt;stream>#&lt;stripe>/&lt;generation>}:live    stream  the live log of a stripe
 *   tidemark:{&lt;stream>#&lt;stripe>/&lt;generation>}:quarantine  stream  what others put into the live log
 *   tidemark:{&lt;stream>#&lt;stripe>/&lt;generation>}:live:&lt;time>:quarantine  stream  what stood in the place of the live log
 *   tidemark:{&lt;stream>#&lt;stripe>/&lt;generation>}:restored    stream  the live log's copy while its position is put back
 *   tidemark:{&lt;stream>}:archived                      string  EVT… ms-seq generation: the seam
 *   {tidemark}:nodes                                  hash    node of a cluster -> its line
 *   {tidemark}:removed                                string  the nodes whose lines were last removed
 *   {tidemark}:shards                                 hash    shard of a cluster -> epoch and owner
 * </pre>
 *
 * @param prefix start of every key, {@code tidemark} by default. Braces around it put all keys into one slot of a Redis Cluster
 */
public record LiveLogKeys(String prefix) {
    /**
     * @throws IllegalArgumentException if the prefix is empty, longer than 100 characters, or has blanks or control characters, or braces
     *     other than a pair around everything
     */
    public LiveLogKeys {
        if (!prefix.matches("[^{}\\s\\p{Cntrl}]{1,100}|\\{[^{}\\s\\p{Cntrl}]{1,98}}")) {
            throw new IllegalArgumentException("redis.prefix is '" + prefix
                    + "'; allowed are 1 to 100 characters without braces, blanks and control characters");
        }
    }

    /** The same names with the prefix as the hash tag of all keys, so that one primary of a Redis Cluster has them all. */
    public LiveLogKeys inOneSlot() {
        return prefix.startsWith("{") ? this : new LiveLogKeys("{" + prefix + "}");
    }

    /** Key that names the owner of the prefix. */
    public String owner() {
        return prefix + ":owner";
    }

    /** Key of the reservation of ids, for an owner on another machine. */
    public String reserved() {
        return prefix + ":reserved";
    }

    /** Key of the marks by which a single server compares Redis with its data directory. */
    public String progress() {
        return prefix + ":progress";
    }

    /** Key of the registry of streams. */
    public String streams() {
        return prefix + ":streams";
    }

    /** Key of a shard's deleted streams of which something may be left. */
    public String deleted() {
        return prefix + ":deleted";
    }

    /** Key of the ends of a shard's streams. */
    public String ends() {
        return prefix + ":ends";
    }

    /** Key of the nodes of a cluster. */
    public String nodes() {
        return prefix + ":nodes";
    }

    /** Key of the nodes whose lines were last removed. */
    public String removedNodes() {
        return prefix + ":removed";
    }

    /** Key of the owners of a cluster's shards. */
    public String shards() {
        return prefix + ":shards";
    }

    /** Key of a cluster's id, which its tier has too. */
    public String cluster() {
        return prefix + ":cluster";
    }

    /** Key of a stripe's live log. */
    public String live(StripeId stripe) {
        return key(stripe, "live");
    }

    /**
     * Name of the consumer group that identifies a key as this stripe's live log, even after the key was renamed, copied or restored. No consumer reads with
     * this group.
     */
    public static String mark(StripeId stripe) {
        return identity(stripe, new StringBuilder("tidemark:")).toString();
    }

    /** Appends {@link #live(StripeId)}, and returns {@code to}. */
    public StringBuilder live(StripeId stripe, StringBuilder to) {
        return key(stripe, "live", to);
    }

    private String key(StripeId stripe, String kind) {
        return key(stripe, kind, new StringBuilder(96)).toString();
    }

    private StringBuilder key(StripeId stripe, String kind, StringBuilder to) {
        return identity(stripe, to.append(prefix).append(":{")).append("}:").append(kind);
    }

    private static StringBuilder identity(StripeId stripe, StringBuilder to) {
        StreamId stream = stripe.stream();
        to.append(stream.name().redisName()).append('#').append(stripe.index()).append('/');
        return stream.generation().appendTo(to);
    }

    /** Key of a stripe's quarantine, with copies of the foreign entries from its live log. */
    public String quarantine(StripeId stripe) {
        return key(stripe, "quarantine");
    }

    /** Key of the copy that replaces the live log when its erased events are blanked. */
    public String blanked(StripeId stripe) {
        return live(stripe) + ":blanked";
    }

    /** Key of the copy that replaces the live log when its last id is lowered. */
    public String restored(StripeId stripe) {
        return key(stripe, "restored");
    }

    /** Key of the copy of a stream's seam. */
    public String archived(StreamName stream) {
        return archived(stream, new StringBuilder()).toString();
    }

    /** Appends {@link #archived(StreamName)}, and returns {@code to}. */
    public StringBuilder archived(StreamName stream, StringBuilder to) {
        return to.append(prefix).append(":{").append(stream.redisName()).append("}:archived");
    }

    /** Appends the value of {@link #archived}: the watermark as event id and as entry id, and the generation. */
    public static StringBuilder seamText(StreamId stream, Position watermark, StringBuilder to) {
        EventId.of(watermark).appendTo(to).append(' ');
        to.append(watermark.ms()).append('-').append(watermark.seq()).append(' ');
        return stream.generation().appendTo(to);
    }

    /** The watermark in such a value; {@link Position#ZERO} if the value belongs to another incarnation, or isn't one of ours. */
    public static Position seamOf(StreamId stream, String text) {
        String[] parts = text.split(" ", -1);
        boolean ours = parts.length == 3 && parts[2].equals(stream.generation().toString());
        try {
            return ours ? Position.ofEntryId(parts[1]) : Position.ZERO;
        } catch (IllegalArgumentException e) {
            return Position.ZERO;
        }
    }
}
