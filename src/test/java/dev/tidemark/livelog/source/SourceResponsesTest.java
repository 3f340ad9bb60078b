package dev.tidemark.livelog.source;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.SourceKey;
import io.vertx.core.buffer.Buffer;
import io.vertx.redis.client.Response;
import io.vertx.redis.client.impl.types.BulkType;
import io.vertx.redis.client.impl.types.MultiType;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** A source may be a proxy, or another program that speaks Redis's protocol. */
class SourceResponsesTest {

    private static Response text(String text) {
        return BulkType.create(Buffer.buffer(text), false);
    }

    private static Response list(Response... parts) {
        MultiType list = MultiType.create(parts.length, false);
        Stream.of(parts).forEach(list::add);
        return list;
    }

    private static Response entry(String id) {
        return list(text(id), list(text("n"), text("1")));
    }

    private static Response page(int place, Response odd) {
        List<Response> entries = new ArrayList<>(List.of(entry("1-1"), entry("2-1")));
        entries.add(place, odd);
        return list(entries.toArray(Response[]::new));
    }

    static Stream<Response> oddEntries() {
        return Stream.of(
                null,
                text("1-1"),
                entry("no id"),
                list(null, list()),
                list(text("1-1"), null),
                list(text("1-1"), text("n")));
    }

    @ParameterizedTest
    @MethodSource("oddEntries")
    void aPageWithAnOddEntryIsRefused(Response odd) {
        for (int place = 0; place < 3; place++) {
            Response page = page(place, odd);

            assertEquals(
                    LiveLogException.Kind.REFUSED,
                    assertThrows(LiveLogException.class, () -> SourceResponses.page(page, 3))
                            .kind());
        }
    }

    @ParameterizedTest
    @CsvSource({"0, 9223372036854775808-1", "1, 5-9223372036854775808", "2, 9223372036854775813-0"})
    void aPageEndsBeforeAnIdThatCannotBeStored(int place, String id) {
        Response page = page(place, entry(id));

        SourceKey.Page parsed = SourceResponses.page(page, 10);

        assertEquals(new SourceKey.Page(parsed.entries(), true, id), parsed);
        assertEquals(place, parsed.entries().size());
    }

    @ParameterizedTest
    @CsvSource({"length", "last-generated-id"})
    void aKeyWithoutAFieldIsRefused(String only) {
        Response responses = list(list(text(only), text(only.equals("length") ? "1" : "1-1")), list());

        assertThrows(LiveLogException.class, () -> SourceResponses.key(responses, 1));
    }
}
