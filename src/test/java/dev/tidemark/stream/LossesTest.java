package dev.tidemark.stream;

import static dev.tidemark.stream.Loss.Kind.END;
import static dev.tidemark.stream.Loss.Kind.HOLE;
import static dev.tidemark.stream.Loss.Kind.UNREAD;
import static dev.tidemark.stream.Loss.Kind.UNREAD_AMONG_EVENTS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import java.util.List;
import org.junit.jupiter.api.Test;

class LossesTest {
    private static Position at(long ms) {
        return new Position(ms, 0);
    }

    private static Gap gap(long from, long to) {
        return new Gap(at(from), at(to), Gap.Reason.LOST);
    }

    private static Loss loss(Loss.Kind kind, long from, long through) {
        return new Loss(0, at(from), at(through), new OrdinalRange(4, 5), kind);
    }

    @Test
    void aReaderGetsThePartThatItPasses() {
        Losses losses = Losses.of(loss(END, 10, 50));
        assertEquals(List.of(gap(20, 30)), losses.between(at(20), at(30)));
        assertEquals(List.of(), losses.between(at(50), Position.MAX));
    }

    @Test
    void lossesOfStripesAreJoinedOnlyIfTheyMeet() {
        Losses losses = Losses.of(loss(END, 70, 90), loss(HOLE, 10, 30), loss(HOLE, 20, 40));
        assertEquals(List.of(gap(10, 40), gap(70, 90)), losses.between(Position.ZERO, Position.MAX));
    }

    @Test
    void unreadEntriesAmongEventsAreReportedWholeAtTheirEnd() {
        Losses losses = Losses.of(loss(UNREAD_AMONG_EVENTS, 10, 50));
        assertEquals(List.of(), losses.between(Position.ZERO, at(40)));
        assertEquals(List.of(new Gap(at(10), at(50), Gap.Reason.LOST, 2)), losses.between(at(40), at(50)));
    }

    @Test
    void aLossThatIsReadFromTheArchiveKeepsItsCount() {
        for (long last : List.of((3L << 32) - 1, (3L << 32) + 9)) {
            Loss unknown = new Loss(0, at(10), at(20), OrdinalRange.lostThrough(last, 0), UNREAD);
            assertEquals(gap(10, 20), unknown.gap());
        }
        assertEquals(
                2,
                new Loss(0, at(10), at(20), OrdinalRange.lostThrough(10, 2), UNREAD)
                        .gap()
                        .events());
    }

    @Test
    void theArchiveDoesNotRepeatAListedLoss() {
        Losses losses = Losses.of(loss(END, 10, 50));
        assertEquals(List.of(gap(30, 50)), losses.between(at(30), at(60), List.of(gap(10, 45))));
    }

    @Test
    void anOlderLossWithinAListedOneStaysWhole() {
        Losses losses = Losses.of(new Loss(0, at(10), at(50), new OrdinalRange(1, 5), END, Loss.State.FOUND, at(25)));
        assertEquals(List.of(gap(12, 25), gap(20, 30)), losses.between(at(20), at(30), List.of(gap(12, 25))));
    }

    @Test
    void onlyArchivedUnreadEntriesLeaveWithTheirEvents() {
        Losses found = Losses.of(loss(UNREAD, 10, 20), loss(HOLE, 30, 40));
        assertEquals(found, found.keptAbove(at(60)));
        Losses archived = found.advanced(Loss.State.ARCHIVED, loss -> true);
        assertEquals(archived, archived.keptAbove(at(20)));
        assertEquals(archived.all().subList(1, 2), archived.keptAbove(at(60)).all());
    }
}
