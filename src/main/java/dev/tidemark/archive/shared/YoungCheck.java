package dev.tidemark.archive.shared;

import dev.tidemark.archive.StreamCheck;
import dev.tidemark.archive.StripeCount;
import dev.tidemark.event.CheckProgress;
import dev.tidemark.event.Finding;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks a young stream: its folder, if it has one, and then its recent part. The recent part must have all events that
 * the summary counts, and no ordinal may be missing.
 */
final class YoungCheck implements StreamCheck {
    private static final CheckProgress NO_FOLDER =
            new CheckProgress(List.of(), true, 0, 0, 0, 0, Position.ZERO, Position.ZERO);

    private final Generation generation;
    private final @Nullable StreamCheck folder;
    private final Supplier<RecentPart.Loaded> recent;
    private final Supplier<Summary> summary;

    YoungCheck(
            Generation generation,
            @Nullable StreamCheck folder,
            Supplier<RecentPart.Loaded> recent,
            Supplier<Summary> summary) {
        this.generation = generation;
        this.folder = folder;
        this.recent = recent;
        this.summary = summary;
    }

    @Override
    public CheckProgress next() {
        CheckProgress before = folder == null ? NO_FOLDER : folder.next();
        if (!before.end()) {
            return before;
        }
        RecentPart.Loaded loaded = recent.get();
        Chunk events = loaded.archive()
                .forward(loaded.start().last, Position.MAX, Integer.MAX_VALUE, Integer.MAX_VALUE, null)
                .events();
        List<Finding> found = new ArrayList<>(before.findings());
        found.addAll(findings(loaded, summary.get()));
        int bytes = loaded.archive().bytes().length;
        return new CheckProgress(
                found,
                true,
                before.files(),
                before.bytes() + bytes,
                before.bytesTotal() + bytes,
                before.events() + events.count(),
                before.first().equals(Position.ZERO) && events.count() > 0 ? events.first() : before.first(),
                Position.max(before.last(), loaded.archive().totals().last));
    }

    private List<Finding> findings(RecentPart.Loaded loaded, Summary now) {
        StripeCount count = now.count();
        StripeCount there = loaded.archive().totals().of(0);
        List<Finding> found = new ArrayList<>();
        if (now.ordinalBeforeLoss() > count.lastOrdinal()) {
            found.add(finding(
                    Finding.Kind.MISSING,
                    now.last(),
                    "events up to " + generation.idText(now.mayReachThrough()) + " are lost, or may be"));
        }
        if (there.lost() > count.lost()) {
            found.add(finding(
                    Finding.Kind.COUNT,
                    now.last(),
                    "the archive lacks " + (there.lost() - count.lost()) + " of " + count.events() + " events"));
        }
        if (count.total() > count.lastOrdinal()) {
            found.add(finding(Finding.Kind.ORDINALS, now.last(), "ordinals are accounted for more than once"));
        }
        return found;
    }

    private static Finding finding(Finding.Kind kind, Position event, String what) {
        return new Finding(kind, "", Finding.NONE, event, what);
    }

    @Override
    public void close() {
        if (folder != null) {
            folder.close();
        }
    }
}
