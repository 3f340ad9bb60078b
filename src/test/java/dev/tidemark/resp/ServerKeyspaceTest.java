package dev.tidemark.resp;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.World;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ServerKeyspaceTest {

    private final World world = new World().append(3);
    private final StreamName name = world.id.name();
    private final ServerKeyspace keyspace = new ServerKeyspace(world, world.reads());
    private final List<String> calls = new ArrayList<>();

    private Runnable follow() {
        return keyspace.follow(name, () -> calls.add("advanced"), () -> calls.add("ended"));
    }

    @Test
    void aFollowerHearsOfEachEventAndOfTheDeletion() {
        Runnable unfollow = follow();

        world.append(1).delete();
        unfollow.run();

        assertEquals(List.of("advanced", "ended"), calls);
        assertEquals(0, world.followers());
    }

    @Test
    void aStreamThatIsBeingDeletedIsAbsent() {
        world.delete();

        follow().run();

        assertEquals(List.of("ended"), calls);
        assertEquals(
                List.of(false, false), List.of(keyspace.has(name).result(), keyspace.mayHaveMore(name, Position.ZERO)));
        assertTrue(Problem.isNotFound(keyspace.end(name).cause()));
        assertTrue(Problem.isNotFound(keyspace.added(name).cause()));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theEndOfAClosedStreamNeedsRedis(boolean isRedisAway) {
        world.retire().redisAway(isRedisAway);
        assertTrue(keyspace.mayHaveMore(name, world.position(3)));

        assertEquals(isRedisAway ? null : world.position(3), keyspace.end(name).result());

        assertEquals(isRedisAway, keyspace.mayHaveMore(name, world.position(3)));
    }
}
