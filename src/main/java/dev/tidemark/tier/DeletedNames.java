package dev.tidemark.tier;

import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.Units;
import dev.tidemark.tier.ObjectStore.Stored;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Lists the deleted streams of a backup for the operator. Streams with a lifetime come last, because a server may
 * expire thousands a day.
 */
public final class DeletedNames {
    private DeletedNames() {}

    /**
     * A message about the deleted streams that a restore leaves out, if there are any. Empty for a tier, which keeps no
     * deleted streams. Blocking I/O.
     */
    public static Optional<String> in(ObjectStore backup) throws IOException {
        if (!TierOwner.claims(backup).isEmpty()) {
            return Optional.empty();
        }
        Collection<List<Stored>> records =
                BackupGeneration.records(TierListing.of(backup, false).objects());
        // Count the folders of each generation. More than one means that the generation lives on under another name.
        Map<Generation, Integer> folders = new HashMap<>();
        records.forEach(
                ofOne -> Optional.ofNullable(StreamObjects.owning(ofOne.get(0).name()))
                        .map(StreamObjects::generation)
                        .ifPresent(generation -> folders.merge(generation, 1, Integer::sum)));
        List<StreamRecord> deleted = new ArrayList<>();
        // Only a stream with several records can be deleted, because a backup keeps the record before the tombstone.
        ParallelRequests.run(
                backup,
                records.stream().filter(ofOne -> ofOne.size() > 1).toList(),
                ofOne -> readable(StreamObjects.text(backup, ofOne.get(ofOne.size() - 1))),
                found -> found.ifPresent(newest -> {
                    // The old events of a recreated adopted key aren't deleted: they keep their generation under
                    // another name.
                    if (newest.deleted() && folders.getOrDefault(newest.id().generation(), 1) == 1) {
                        deleted.add(newest);
                    }
                }));
        return of(deleted).map(names -> "deleted streams are left out, unless you add --with-deleted NAME: " + names);
    }

    private static Optional<StreamRecord> readable(String record) {
        try {
            return Optional.of(RecordText.parse(record));
        } catch (IOException damaged) {
            // The restore names the damaged record.
            return Optional.empty();
        }
    }

    /**
     * The names of these streams, without hidden ones. If several streams share a name, each is shown with its
     * generation.
     */
    public static Optional<String> of(List<StreamRecord> deleted) {
        Map<StreamName, Long> uses = deleted.stream()
                .collect(Collectors.groupingBy(record -> record.id().name(), Collectors.counting()));
        NameList names = new NameList();
        deleted.stream()
                .filter(record -> !record.id().name().isHidden())
                .sorted(Comparator.comparing(DeletedNames::expires)
                        .thenComparing(record -> record.id().name())
                        .thenComparingLong(StreamRecord::createdMs))
                .forEach(record -> names.add(
                        uses.getOrDefault(record.id().name(), 0L) > 1
                                ? withGeneration(record)
                                : record.id().name().value()));
        return names.isEmpty() ? Optional.empty() : Optional.of(names.toString());
    }

    /** The argument of {@code --with-deleted} that means exactly this stream. */
    public static String withGeneration(StreamRecord record) {
        return record.id().name().value() + "@" + record.id().generation();
    }

    public static boolean expires(StreamRecord record) {
        return record.settings().containsKey(Setting.EXPIRE_AT)
                || (record.settings().get(Setting.EXPIRE_AFTER) instanceof Long ms && ms != Units.NONE);
    }
}
