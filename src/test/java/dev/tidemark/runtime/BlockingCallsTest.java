package dev.tidemark.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.tier.DirectoryStore;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

class BlockingCallsTest {
    @Test
    void theDiskAndTheTierLogAnErrorOnlyOnAnEventLoop(@TempDir Path dir) {
        Callable<Object> both = () -> List.of(Disk.entries(dir), new DirectoryStore(dir).list(""));
        Logger logger = (Logger) LoggerFactory.getLogger(BlockingCalls.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        Vertx vertx = Vertx.vertx();
        try {
            vertx.executeBlocking(both).await();
            assertEquals(List.of(), log.list);

            vertx.deployVerticle(context -> Future.succeededFuture(both.call())).await();
            assertEquals(
                    List.of(Level.ERROR, Level.ERROR),
                    log.list.stream().map(ILoggingEvent::getLevel).toList());
        } finally {
            logger.detachAppender(log);
            vertx.close().await();
        }
    }
}
