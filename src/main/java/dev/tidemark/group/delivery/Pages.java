package dev.tidemark.group.delivery;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.group.GroupStream;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.Reads;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads pages for groups, with the checks that all their reads share. */
final class Pages {

    private Pages() {}

    /** Reads the next page. Fails if the stream was replaced by another one of the same name. */
    static Future<ReadPage> next(GroupStream source, Reads.Scan scan, int eventsMax, long bytesMax) {
        return scan.next(eventsMax, bytesMax)
                .compose(page -> page.cursor().generation().equals(source.id().generation())
                        ? Future.succeededFuture(page)
                        : Future.failedFuture(unreachable(source)));
    }

    static Problem unreachable(GroupStream source) {
        return Problem.unavailable(
                Problem.Stored.NO, "a part of stream '" + source.id().name() + "' is away now; try again");
    }

    /**
     * The first event that a read finds.
     *
     * @param id null if there is none
     * @param gaps those that lie before the event
     * @param reached the position up to which the read has come
     */
    record First(@Nullable Position id, long ordinal, List<Gap> gaps, Position reached) {

        /**
         * Returns the gaps that a take would meet before the event. A gap at the stream's end counts only once no event
         * can be added inside it.
         */
        List<Gap> gapsMet() {
            return gaps.stream()
                    .filter(gap ->
                            id == null ? !gap.to().isAfter(reached) : gap.from().isBefore(id))
                    .toList();
        }
    }

    static Future<First> first(GroupStream source, Future<Reads.Scan> read) {
        return read.compose(scan -> first(source, scan, new ArrayList<>()));
    }

    private static Future<First> first(GroupStream source, Reads.Scan scan, List<Gap> gaps) {
        return next(source, scan, 1, Long.MAX_VALUE).compose(page -> {
            page.gaps().forEach(part -> gaps.add(source.extendToLoss(part)));
            if (!page.complete()) {
                return Future.failedFuture(unreachable(source));
            }
            if (page.events().isEmpty()) {
                return page.end()
                        ? Future.succeededFuture(
                                new First(null, -1, gaps, page.cursor().position()))
                        : first(source, scan, gaps);
            }
            Slice slice = page.events().get(0);
            return Future.succeededFuture(
                    new First(slice.first(), slice.chunk().ordinal(slice.from()), gaps, slice.first()));
        });
    }
}
