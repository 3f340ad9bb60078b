package dev.tidemark.simulation;

import dev.tidemark.event.id.Position;
import dev.tidemark.read.View;
import dev.tidemark.simulation.machine.Dice;
import java.util.List;

/** Requests for all streams, between the steps of a fault. Nobody waits for the responses, and the {@link Model} checks them. */
record Traffic(Model model, Writers writers, Readers readers) {
    List<History> streams() {
        return model.all().stream().filter(stream -> !stream.isGone).toList();
    }

    void append() {
        streams().forEach(writers::append);
    }

    void fold() {
        streams().forEach(writers::fold);
    }

    void read() {
        for (History stream : streams()) {
            readers.tail(stream);
            var unused = readers.read(stream, Position.ZERO, false, View.LIVE, false);
        }
    }

    /** Deletes any stream. */
    void delete(Dice dice) {
        if (!streams().isEmpty()) {
            var unused = writers.delete(dice.oneOf(streams()));
        }
    }
}
