package dev.tidemark.simulation;

import dev.tidemark.archive.Archive;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.simulation.machine.World;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Set;

/** The kinds and states of a stream in which an erasure may wait for its sweep. They are subjects of the {@link Meetings}. */
enum ErasedPlace {
    YOUNG,
    /** Young, with a folder. */
    MOVED,
    DIRECT,
    IDLE,
    STRIPED,
    WINDOWED,
    SPREAD,
    COLLECTING,
    /** Has a group. */
    CONSUMED,
    FINISHED,
    AGING;

    /** Counts the places of a stream, if it has an erasure that isn't swept. */
    static void count(World world, Site site, StreamName name) {
        if (site.find(name) instanceof KeeperStream stream && !stream.erasure().isSwept()) {
            of(site, stream).forEach(place -> world.count(place.toString()));
        }
    }

    private static Set<ErasedPlace> of(Site site, KeeperStream stream) {
        Set<ErasedPlace> all = EnumSet.noneOf(ErasedPlace.class);
        for (ErasedPlace place : values()) {
            boolean applies = switch (place) {
                case YOUNG -> stream.isYoung() && !hasFolder(site, stream);
                case MOVED -> stream.isYoung() && hasFolder(site, stream);
                case DIRECT -> !stream.isYoung();
                case IDLE -> stream.isIdle();
                case STRIPED -> stream.stripes() > 1;
                case WINDOWED -> stream.record().settings().containsKey(Setting.ACCEPTANCE_WINDOW);
                case SPREAD -> stream.membership() != null;
                case COLLECTING -> stream.record().fixed().isCollection();
                case CONSUMED ->
                    site.shard(site.shardOf(stream.name(), 0))
                                    .streams()
                                    .find(stream.name().journal())
                            != null;
                case FINISHED -> stream.finish() != null;
                case AGING -> stream.record().settings().containsKey(Setting.EVENT_MAX_AGE);
            };
            if (applies) {
                all.add(place);
            }
        }
        return all;
    }

    private static boolean hasFolder(Site site, KeeperStream stream) {
        Path directory = site.directoryOf(site.shardOf(stream.name(), 0));
        return Files.exists(Archive.folderOf(directory.resolve("archive"), stream.id()));
    }

    @Override
    public String toString() {
        return "erasures in " + name().toLowerCase(Locale.ROOT) + " streams";
    }
}
