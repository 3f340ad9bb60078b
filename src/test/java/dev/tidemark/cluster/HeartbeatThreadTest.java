package dev.tidemark.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.vertx.core.Vertx;
import java.lang.reflect.Method;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class HeartbeatThreadTest {
    /** The compiler doesn't demand a default method. Without an override, the node would never hear the host's response. */
    @Test
    void theWrapperOfAHostOverridesEachMethod() {
        Vertx vertx = Vertx.vertx();
        try {
            ShardHost wrapper = new HeartbeatThread(vertx, vertx, null, null).calling(null);
            assertEquals(
                    List.of(),
                    Stream.of(wrapper.getClass().getMethods())
                            .filter(Method::isDefault)
                            .map(Method::getName)
                            .toList());
        } finally {
            vertx.close().await();
        }
    }
}
