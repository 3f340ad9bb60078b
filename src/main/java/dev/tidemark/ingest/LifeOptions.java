package dev.tidemark.ingest;

import dev.tidemark.event.Finish;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.settings.Setting;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The parts of an append that say how its stream ends.
 *
 * @param finish the reason of a finish that follows the events; null for none
 * @param lifetimes for the stream, if the append creates it
 */
public record LifeOptions(@Nullable String finish, Map<Setting, ?> lifetimes) {

    public static final LifeOptions NONE = new LifeOptions(null, Map.of());

    /**
     * Reads the options from a request's parameters.
     *
     * @throws dev.tidemark.event.id.Problem bad request naming the parameter
     */
    public static LifeOptions of(Function<String, @Nullable String> parameters) {
        String finish = parameters.apply("finish");
        String idle = parameters.apply(Setting.FINISH_AFTER_IDLE.key());
        String expiry = parameters.apply(Setting.EXPIRE_AFTER.key());
        if (finish == null && idle == null && expiry == null) {
            return NONE;
        }
        Map<String, @Nullable Object> written = new HashMap<>();
        written.put(Setting.FINISH_AFTER_IDLE.key(), idle);
        written.put(Setting.EXPIRE_AFTER.key(), expiry);
        written.values().removeIf(Objects::isNull);
        return new LifeOptions(finish, SettingChanges.parse(written));
    }

    /** The events of a body, followed by the finish if there is one. */
    List<NewEvent> around(List<NewEvent> events) {
        if (finish == null) {
            return events;
        }
        if (!events.isEmpty() && (Finish.ends(events) || events.get(0).importId() != null)) {
            throw Problem.badParameter(
                    "finish",
                    "parameter 'finish' goes with neither an import nor an envelope that finishes; an import ends with"
                            + " the envelope {\"id\":\"EVT…\",\"finish\":\"REASON\"}");
        }
        return Stream.concat(events.stream(), Stream.of(Finish.event(finish))).toList();
    }
}
