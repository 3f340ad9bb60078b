package dev.tidemark.fold;

import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.event.id.Position;
import dev.tidemark.keeper.KeeperWorld;
import dev.tidemark.stream.SafeMark;
import java.lang.reflect.Proxy;
import java.util.Map;

/** Asks the real {@link FoldCycle} how far it trims, for a simulation that has W and S but no archive. Retention wants everything gone. */
public final class TrimRule {
    private static final TrimBounds.Bounds KEEP_NOTHING =
            new TrimBounds.Bounds(Long.MAX_VALUE, Long.MAX_VALUE, Position.MAX);

    private final KeeperWorld world = new KeeperWorld(Map.of());

    /** The last position that is trimmed. */
    public Position through(Position watermark, SafeMark safe) {
        ArchiveAppender archive = (ArchiveAppender) Proxy.newProxyInstance(
                ArchiveAppender.class.getClassLoader(),
                new Class<?>[] {ArchiveAppender.class},
                (proxy, method, arguments) -> method.getName().equals("readableThrough")
                        ? watermark
                        : method.invoke(world.archive, arguments));
        return new FoldCycle(world, world.liveLog, world.liveLog, (settings, nowMs) -> KEEP_NOTHING, safe, world.clock)
                .trimBelow(new StreamFold(world.liveStream(), archive), KEEP_NOTHING)
                .previous();
    }
}
