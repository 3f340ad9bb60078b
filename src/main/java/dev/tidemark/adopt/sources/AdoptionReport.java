package dev.tidemark.adopt.sources;

import dev.tidemark.adopt.AdoptionStatus;
import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.archive.StripeCount;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.EntryCount;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.Adoption;
import dev.tidemark.event.settings.Units;
import dev.tidemark.livelog.SourceGroups;
import dev.tidemark.read.PositionRange;
import dev.tidemark.read.Reads;
import dev.tidemark.runtime.Clock;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.Loss;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Describes adopted streams to people, by the names of the API. Any thread. */
final class AdoptionReport {
    private final Reads reads;
    private final Clock clock;

    AdoptionReport(Reads reads, Clock clock) {
        this.reads = reads;
        this.clock = clock;
    }

    /** The fields that are known without a query to Redis or to the archive. */
    static Map<String, Object> of(Adoption adoption, String url, AdoptionStatus status) {
        Map<String, Object> shown = new LinkedHashMap<>();
        shown.put("source", adoption.source());
        shown.put("url", url);
        shown.put("key", adoption.key());
        shown.put("state", status.state().text());
        shown.put("behind", Math.max(0, status.behind()));
        if (status.marginMs() < Long.MAX_VALUE) {
            shown.put("margin_ms", status.marginMs());
        }
        shown.put("in_redis", status.length());
        shown.put("hold", adoption.hold());
        shown.put("respect_groups", adoption.respectGroups() ? "all" : "none");
        shown.put("ignore_groups", adoption.ignoreGroups());
        shown.put("ignore_idle", adoption.ignoreIdleMs() == 0 ? "none" : Units.formatDuration(adoption.ignoreIdleMs()));
        if (!status.blockingGroup().isEmpty()) {
            shown.put("blocking_group", status.blockingGroup());
        }
        if (!status.tooLarge().equals(Position.ZERO)) {
            shown.put("too_large", status.tooLarge().entryId());
        }
        String trouble = Stream.of(status.trouble(), status.trimTrouble())
                .filter(reported -> !reported.isEmpty())
                .collect(Collectors.joining("; "));
        if (!trouble.isEmpty()) {
            shown.put("trouble", trouble);
        }
        return shown;
    }

    /** Adds the numbers of events that are missing in the history, and of those that were trimmed before the adoption. */
    static void losses(LiveStream stream, AdoptionStatus status, ArchiveCount archived, Map<String, Object> shown) {
        StripeCount count = archived.of(0);
        // Losses of unknown number also leave void ordinals.
        boolean isKnown = count.events() > 0 && EntryCount.isKnownThrough(count.lastOrdinal());
        long trimmedBefore = isKnown ? count.voided() : status.trimmedBefore();
        if (trimmedBefore >= 0) {
            shown.put("trimmed_before", trimmedBefore);
        }
        // A loss of unknown size counts as one event.
        long inMemory = stream.snapshot(0).losses().all().stream()
                .filter(Loss::isUnread)
                .map(Loss::ordinals)
                .filter(ordinals -> ordinals.last() > count.lastOrdinal())
                .mapToLong(OrdinalRange::lostEvents)
                .sum();
        shown.put("lost", count.lost() + inMemory);
    }

    /** Adds the consumer groups, and what each has left to do. */
    Future<Map<String, Object>> withGroups(LiveStream stream, SourceGroups found, Map<String, Object> shown) {
        shown.put("in_redis", found.length());
        List<Future<Map<String, Object>>> groups = new ArrayList<>();
        found.groups().forEach(group -> groups.add(group(stream, group)));
        return Future.all(groups).map(done -> {
            shown.put("groups", groups.stream().map(Future::result).toList());
            return shown;
        });
    }

    private Future<Map<String, Object>> group(LiveStream stream, SourceGroups.Group group) {
        long nowMs = clock.wallMs();
        Map<String, Object> shown = new LinkedHashMap<>();
        shown.put("name", group.name());
        shown.put("consumers", group.consumers());
        if (group.consumers() > 0) {
            shown.put("idle_ms", Math.max(0, nowMs - group.seenMs()));
        }
        shown.put("pending", group.pending());
        if (group.pending() > 0) {
            shown.put("pending_ms", Math.max(0, nowMs - group.pendingSinceMs()));
        }
        return eventsAfter(stream, group.delivered())
                .map(behind -> {
                    if (behind >= 0) {
                        shown.put("behind", behind);
                    }
                    return shown;
                })
                .otherwise(shown);
    }

    /** Number of events after a position, lost ones included; -1 if unknown. */
    private Future<Long> eventsAfter(LiveStream stream, Position position) {
        return reads.scan(stream.name(), new PositionRange(position, Position.MAX, 1, false))
                .compose(scan -> scan.next(1, 1))
                .map(page -> {
                    if (page.events().isEmpty()) {
                        return page.complete() ? 0L : -1L;
                    }
                    Slice first = page.events().get(0);
                    long last = stream.snapshot().lastOrdinal();
                    return EntryCount.between(first.chunk().ordinal(first.from()) - 1, last + 1);
                });
    }
}
