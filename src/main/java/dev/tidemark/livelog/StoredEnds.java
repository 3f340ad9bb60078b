package dev.tidemark.livelog;

import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import io.vertx.core.Future;
import java.util.Map;

/**
 * The table in which a cluster's shard keeps the ends of its streams, by name. The table also has a <b>voucher</b>, a text that shows whether the table can be
 * trusted. Any thread; futures complete on the caller's context.
 */
public interface StoredEnds {

    /**
     * Stores an end, unless the table has a later one of the same owner.
     *
     * @param text begins with the owner's epoch and a rising number, each followed by a blank, and has the stream's description
     */
    Future<Void> write(StreamName stream, String text);

    /** Removes the end of this incarnation. A deletion of its keys does that too. */
    Future<Void> drop(StreamId stream);

    Future<Map<String, String>> all();

    /** One end; empty if there is none. */
    Future<String> of(StreamName stream);

    /** The table's voucher; empty if there is none. */
    Future<String> voucher();

    /** Empties the table, and sets its voucher. */
    Future<Void> clear(String voucher);

    /** Replaces the voucher, unless the table has another one than expected. */
    Future<Void> replaceVoucher(String expected, String next);

    /** Redis's run and replication ids, which change at a restart or failover; empty if Redis doesn't report them. */
    Future<String> runIds();

    /** The registry's descriptions, by name. */
    Future<Map<String, String>> registered();
}
