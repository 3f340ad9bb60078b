package dev.tidemark.group.delivery;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.event.StoredFormat;
import dev.tidemark.event.id.Position;
import dev.tidemark.group.GroupSettings;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class GroupFormatTest {
    @Test
    void eachUseOfAHeaderNeedsItsFormat() {
        for (String setting : List.of("filter", "order_key", "due_at")) {
            GroupSettings paused = GroupSettings.DEFAULT.with(Map.of("paused", true));
            assertEquals(12, paused.with(Map.of(setting, "header('a')")).storedFormat(), setting);
            assertEquals(11, paused.with(Map.of(setting, "@['header(']")).storedFormat(), setting);
        }
    }

    @Test
    void aPausedGroupWithAScheduledJobNeedsTheNewerOfBothFormats() {
        Group group = new Group("g", null);
        Position id = new Position(1, 0);
        group.pending.put(id, new TrackedEvent(id, 0, 5, null));
        assertEquals(StoredFormat.WAITING_JOBS, group.storedFormat());

        group.settings = GroupSettings.DEFAULT.with(Map.of("paused", true));

        assertEquals(11, group.storedFormat());
    }
}
