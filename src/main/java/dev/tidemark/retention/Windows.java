package dev.tidemark.retention;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.event.settings.Units;
import dev.tidemark.fold.TrimBounds;

/** The retention windows of a live log: by count, age and bytes, whichever is narrowest. */
public final class Windows implements TrimBounds {
    /** The last result, which most streams of a round share. Threads may race, as it is immutable. */
    private Bounds last = new Bounds(0, 0, Position.ZERO);

    @Override
    public Bounds of(StreamSettings settings, long nowMs) {
        boolean byAge = settings.liveMaxAgeMs() != Units.NONE && settings.liveMaxAgeMs() < nowMs;
        long fromMs = byAge ? nowMs - settings.liveMaxAgeMs() : 0;
        Bounds known = last;
        if (known.keepEvents() != settings.liveMaxEvents()
                || known.keepBytes() != settings.liveMaxBytes()
                || known.keepFrom().ms() != fromMs) {
            known = new Bounds(settings.liveMaxEvents(), settings.liveMaxBytes(), new Position(fromMs, 0));
            last = known;
        }
        return known;
    }
}
