package dev.tidemark.tier.backup;

import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.ObjectStore.Stored;
import dev.tidemark.tier.ParallelRequests;
import dev.tidemark.tier.StreamObjects;
import dev.tidemark.tier.TierListing;
import dev.tidemark.tier.TierListings;
import dev.tidemark.tier.backup.Inventory.Contents;
import dev.tidemark.tier.backup.Restore.BackedUpStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The {@link Inventory} for {@code verify} and {@code restore}, which may read a tier while its owner replaces and
 * removes objects. A busy tier never stands still as a whole, so each folder is judged by itself.
 *
 * <p>An object that vanishes after its listing is no damage: its folder is listed and read again. A listing isn't
 * atomic, so a finding counts only if the next listing shows it too. Calls block; any thread after {@link #contents}.
 */
final class ChangingInventory {
    private final ObjectStore store;
    private final TierListings listings;
    private final UnaryOperator<StreamRecord> present;
    private final Consumer<Supplier<String>> progress;
    private boolean lacksList;

    /** @param present maps a stored record to the one that counts */
    ChangingInventory(ObjectStore store, UnaryOperator<StreamRecord> present, Consumer<Supplier<String>> progress) {
        this.store = store;
        this.present = present;
        this.progress = progress;
        listings = new TierListings(store);
    }

    /** Lists and judges all folders. */
    Contents contents() throws IOException {
        TierListing all = listings.all();
        Contents contents = Contents.empty();
        Inventory.checkList(all, contents.findings());
        lacksList = !contents.findings().isEmpty();
        Map<String, List<Stored>> folders = byFolder(all);
        Map<StreamName, BackedUpStream> streams = new TreeMap<>();
        AtomicInteger done = new AtomicInteger();
        ParallelRequests.run(
                store,
                folders.entrySet(),
                folder -> folder.getValue().stream().mapToLong(Stored::bytes).sum() > Restore.LARGE_BYTES,
                folder -> {
                    StreamObjects names = new StreamObjects(folder.getKey());
                    return judge(names, listings.of(names, folder.getValue()));
                },
                one -> {
                    one.streams().forEach(stream -> Inventory.keepNewest(streams, stream));
                    contents.newest().putAll(one.newest());
                    contents.unusable().addAll(one.unusable());
                    contents.findings().addAll(one.findings());
                    int count = done.incrementAndGet();
                    progress.accept(() -> "the settings of " + count + " of " + folders.size() + " streams are read");
                });
        contents.streams().addAll(streams.values());
        return contents;
    }

    /** See {@link Inventory#lacksList}. */
    boolean lacksList() {
        return lacksList;
    }

    /** The objects of each folder that the store has or should have. */
    private static Map<String, List<Stored>> byFolder(TierListing listing) {
        Map<String, List<Stored>> folders = new TreeMap<>();
        Optional.ofNullable(listing.expected())
                .ifPresent(list -> list.entries().keySet().forEach(folder -> folders.put(folder, new ArrayList<>())));
        for (Stored object : listing.objects()) {
            StreamObjects owner = StreamObjects.owning(object.name());
            if (owner != null) {
                folders.computeIfAbsent(owner.folder(), first -> new ArrayList<>())
                        .add(object);
            }
        }
        return folders;
    }

    private Contents judge(StreamObjects folder, TierListing first) throws IOException {
        TierListing listing = first;
        List<String> unconfirmed = List.of();
        for (int attempt = 1; ; attempt++) {
            Contents contents;
            try {
                contents = new Inventory(store, state -> {}).of(listing, present, record -> Long.MAX_VALUE);
            } catch (IOException e) {
                listing = afterFailure(folder, listing.objects(), e, attempt);
                continue;
            }
            List<String> findings = Stream.concat(
                            contents.findings().stream(),
                            contents.streams().stream().flatMap(stream -> stream.findings().stream()))
                    .toList();
            if (findings.isEmpty() || findings.equals(unconfirmed) || attempt >= TierListings.ATTEMPTS) {
                return contents;
            }
            unconfirmed = findings;
            listing = listings.again(folder);
        }
    }

    /**
     * Reads a stream's segments. The work begins anew with the stream's present state if one of them has vanished.
     *
     * @return empty if the stream was deleted meanwhile
     */
    <R> Optional<R> read(BackedUpStream listed, ParallelRequests.Work<BackedUpStream, R> work) throws IOException {
        StreamObjects folder = StreamObjects.of(listed.record().id());
        BackedUpStream stream = listed;
        for (int attempt = 1; ; attempt++) {
            try {
                return Optional.of(work.on(stream));
            } catch (IOException e) {
                List<Stored> used = stream.segments().parts().stream()
                        .map(part -> part.object())
                        .toList();
                Contents now = judge(folder, afterFailure(folder, used, e, attempt));
                if (!now.unusable().isEmpty()) {
                    throw new IOException(now.unusable().get(0).why(), e);
                }
                if (now.streams().isEmpty()) {
                    return Optional.empty();
                }
                stream = now.streams().get(0);
            }
        }
    }

    /** Lists a folder again. Throws the failure unless one of the used objects has vanished. */
    private TierListing afterFailure(StreamObjects folder, List<Stored> used, IOException failure, int attempt)
            throws IOException {
        TierListing listing = listings.again(folder);
        if (new HashSet<>(listing.objects()).containsAll(used)) {
            throw failure;
        }
        if (attempt >= TierListings.ATTEMPTS) {
            throw new IOException(folder.folder() + " changes faster than it can be read; try again", failure);
        }
        return listing;
    }
}
