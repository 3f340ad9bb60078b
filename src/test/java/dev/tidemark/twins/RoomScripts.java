package dev.tidemark.twins;

import dev.tidemark.support.Waiting;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** What followers and workers meet. Each script runs on a single server, and on a cluster. */
final class RoomScripts {
    private static final List<Way> ALL_WAYS = List.of(Way.values());
    private static final List<Way> READING_WAYS =
            ALL_WAYS.stream().filter(way -> !way.isWorker()).toList();
    /** A blocking read of Redis goes on waiting at a deletion. */
    private static final List<Way> ENDING_WAYS =
            ALL_WAYS.stream().filter(way -> way != Way.REDIS_READ).toList();

    private RoomScripts() {}

    /** Rooms become idle, get events, become idle again, and are finished or deleted. */
    static void quietRooms(Site site) throws IOException {
        Audience finished =
                new Audience(site, "finished").withPages(ALL_WAYS).withClients().withWorkers();
        Audience deleted = new Audience(site, "deleted").withPages(ENDING_WAYS).withClients();
        List<Audience> both = List.of(finished, deleted);
        site.awaitQuiet();
        both.forEach(Audience::deliver);
        site.awaitQuiet();

        Audience late = new Audience(site, "late");
        READING_WAYS.forEach(way -> late.join(finished.rooms.get(way.ordinal()), way, start -> start != Start.WAIT));
        late.await(Follower::hasJoined);
        finished.finish();
        late.awaitEnd();
        deleted.each(Room::delete);
        deleted.awaitEnd();
        Stream.of(finished, deleted, late).forEach(Audience::noteTranscripts);
    }

    /** The deletion of a quiet room follows the acknowledgement of its last event at once. */
    static void deletionAfterTheLastEvent(Site site, int nodes) throws IOException {
        site.start(nodes, Map.of());
        Audience finished = new Audience(site, "finished");
        Audience open = new Audience(site, "open");
        for (Audience audience : List.of(finished, open)) {
            for (int n = 0; n < 40; n++) {
                Way way = Way.SUBSCRIPTIONS.get(n % Way.SUBSCRIPTIONS.size());
                Room room = audience.room();
                audience.join(room, way, Start.NONE);
            }
            audience.await(Follower::hasJoined);
        }
        site.awaitQuiet();
        for (Audience audience : List.of(finished, open)) {
            audience.each(room -> {
                if (audience == finished) {
                    room.finish();
                } else {
                    room.append(1);
                }
                room.delete();
                Follower.await(
                        audience.followers.stream()
                                .filter(one -> one.room == room)
                                .toList(),
                        one -> false);
            });
            audience.noteSummaries();
        }
    }

    /** Redis is killed while rooms are quiet. Newcomers arrive, and an event follows its return at once. */
    static void redisGoneAndBack(Site site, int nodes) throws IOException {
        site.start(nodes, nodes == 1 ? Map.of() : Map.of("TIDEMARK_CLUSTER_HOLD", "1s"));
        Audience present =
                new Audience(site, "present").withPages(ALL_WAYS).withClients().withWorkers();
        Audience hosts = new Audience(site, "host");
        Room watched = hosts.room();
        hosts.join(watched, Way.WEB_SOCKET, Start.NONE);
        Room unwatched = hosts.room();
        Audience pollers = new Audience(site, "newcomer who polls from the end");
        Room polled = pollers.room();
        hosts.await(Follower::hasJoined);
        List<Client> readers = site.clientsOf(site.build);
        List<Client> joining = site.clients();
        site.awaitQuiet();
        site.killRedis();

        Audience newcomers = new Audience(site, "newcomer");
        Audience pioneers = new Audience(site, "newcomer to an unwatched room");
        for (Way way : READING_WAYS) {
            // A refused poll leaves no place behind. Its repeat would race with the first append, in every build.
            boolean polls = way == Way.REDIS_READ || way == Way.DURABLE_POLL;
            newcomers.join(watched, way, start -> start != Start.WAIT && !(polls && start == Start.NONE));
            pollers.join(polled, way, start -> polls && start == Start.NONE);
            pioneers.join(unwatched, way, start -> start == Start.EARLIEST || start == Start.CURSOR);
        }
        for (Client client : joining) {
            newcomers.followers.add(ClientFollower.following(newcomers.prefix(), client, watched, Start.NONE));
        }
        CallScripts.withoutRedis(site, watched, readers);
        newcomers.await(Follower::hasTried);
        pioneers.await(Follower::hasTried);
        pollers.await(Follower::hasTried);

        site.startRedis();
        List<Audience> all = List.of(hosts, present, newcomers, pioneers);
        all.forEach(audience -> audience.each(room -> room.append(2)));
        all.forEach(audience -> audience.await(Follower::hasJoined));
        pollers.await(Follower::hasJoined);
        conclude(List.of(hosts, present, newcomers, pioneers, pollers));
    }

    /** The first node is stopped in order, and later killed, each time while the rooms are quiet. */
    static void restarts(Site site, int nodes) throws IOException {
        site.start(nodes, Map.of());
        Audience present =
                new Audience(site, "present").withPages(ALL_WAYS).withClients().withWorkers();
        site.awaitQuiet();
        site.note("exit code at SIGTERM", site.process().terminate());
        site.restart();
        present.deliver();
        site.awaitQuiet();
        site.process().kill();
        site.restart();
        conclude(List.of(present));
    }

    /** After a fault: more events, time to catch up, and the finish. */
    static void conclude(List<Audience> all) {
        for (int round = 0; round < 2; round++) {
            all.forEach(audience -> audience.each(room -> room.append(2)));
            all.forEach(audience -> audience.await(Follower::hasNewest));
            // A follower that needs longer may still report it with the next round.
            if (all.stream().flatMap(audience -> audience.followers.stream()).anyMatch(Follower::isBehind)) {
                Waiting.ms(2_000);
            }
        }
        all.forEach(audience -> audience.each(Room::finish));
        all.forEach(Audience::awaitEnd);
        all.forEach(Audience::noteSummaries);
    }
}
