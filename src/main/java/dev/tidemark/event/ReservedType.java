package dev.tidemark.event;

import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;

/**
 * The stored types of the events that only the server writes, or an import brings back. Each is a JSON type with a parameter, and the JSON types of users are stored
 * without any. Users see the type without its parameter.
 */
public final class ReservedType {
    /** Stands in a collection for missing events of a source. */
    public static final String NOTICE = "application/vnd.tidemark.notice+json;notice";

    /** Replaces an erased event. */
    public static final String ERASED = "application/vnd.tidemark.erased+json;erased";

    private ReservedType() {}

    /** The last notice of a collection that copies no more, and can't have a finish. */
    public static NewEvent endOfCollection() {
        String json = "{\"gap\":{\"from\":null,\"to\":null,\"reason\":\"lost\"},\"ended\":true}";
        return new NewEvent(json.getBytes(StandardCharsets.US_ASCII), NOTICE, Event.NO_TIME, null);
    }

    public static boolean isErased(String type) {
        return type.length() == ERASED.length() && type.equals(ERASED);
    }

    public static boolean is(String type) {
        return Finish.is(type) || isNotice(type) || isErased(type);
    }

    /** The ids of an import's blanks, except those of a collection's copies, which still name their sources. */
    public static List<Position> importedBlanks(List<NewEvent> events) {
        return events.get(0).importId() == null
                ? List.of()
                : events.stream()
                        .filter(event -> isErased(event.type())
                                && CopyHead.cursorOf(event.payload(), 0, event.payload().length) == null)
                        .flatMap(event -> Stream.ofNullable(event.importId()))
                        .map(EventId::position)
                        .toList();
    }

    public static boolean isNotice(String type) {
        return type.length() == NOTICE.length() && type.equals(NOTICE);
    }

    /** A stored type as users see it: without a mark or {@link Headers}. */
    public static String shown(String type) {
        return is(type) ? ContentType.base(type) : Headers.strip(type);
    }
}
