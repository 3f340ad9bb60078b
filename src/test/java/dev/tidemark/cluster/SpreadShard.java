package dev.tidemark.cluster;

import dev.tidemark.archive.data.ReservationFile.Reservation;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.livelog.FakeLiveLog;
import java.util.HashMap;
import java.util.Map;

/** The part of a shard's spread streams that outlives its owners: live logs, records and the reservation of ids, all in Redis. */
final class SpreadShard {
    final FakeLiveLog liveLog = new FakeLiveLog();
    final Map<StreamName, StreamRecord> records = new HashMap<>();
    Reservation reservation;

    /** The only server that may write. */
    SpreadServer owner;

    void store(StreamRecord record) {
        StreamName name = record.id().name();
        records.put(name, RecordText.described(name.value(), RecordText.description(record)));
    }

    StreamRecord record(StreamName name) {
        return records.get(name);
    }
}
