package dev.tidemark.twins;

import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Rooms that get the same events, and their followers. Each way has its own room, because one follower could keep it awake for all. */
final class Audience {
    final List<Room> rooms = new ArrayList<>();
    final List<Follower> followers = new ArrayList<>();

    private final Site site;
    private final String role;

    /** @param role begins the names of callers and rooms */
    Audience(Site site, String role) {
        this.site = site;
        this.role = role;
    }

    /** Adds a room with some events. */
    Room room() {
        Room room = emptyRoom();
        room.append(1);
        room.append(2 + site.random.nextInt(4));
        return room;
    }

    private Room emptyRoom() {
        Room room = new Room(site, role.replace(' ', '-') + "-" + rooms.size());
        rooms.add(room);
        return room;
    }

    /** Adds a room for each way, with a page for each start on each node, and waits for them. */
    Audience withPages(List<Way> ways) {
        Map<Way, Room> added = new EnumMap<>(Way.class);
        ways.forEach(way -> added.put(way, emptyRoom()));
        added.forEach((way, room) -> join(room, way, start -> start == Start.WAIT));
        await(Follower::hasTried);
        added.values().forEach(room -> room.append(1));
        await(Follower::hasJoined);
        added.values().forEach(room -> room.append(2 + site.random.nextInt(4)));
        added.forEach((way, room) -> join(room, way, start -> start != Start.WAIT));
        await(follower -> follower.hasJoined() && follower.hasNewest());
        return this;
    }

    /** Adds pages with some of the way's starts. */
    void join(Room room, Way way, Predicate<Start> starts) {
        way.starts().stream().filter(starts).forEach(start -> join(room, way, start));
    }

    /** Adds a page on each node. */
    void join(Room room, Way way, Start start) {
        site.nodes.forEach(node -> join(room, way, start, node, node.url()));
    }

    Page join(Room room, Way way, Start start, Site.Node node, String url) {
        Page page = site.closing(new Page(prefix(), room, way, start, node, url));
        followers.add(page);
        return page;
    }

    /** Adds a room that each client and the command follow, and waits for them. */
    Audience withClients() throws IOException {
        Room room = room();
        for (Client client : site.clients()) {
            followers.add(ClientFollower.following(prefix(), client, room, Start.EARLIEST));
        }
        followers.add(new CommandFollower(prefix(), site, site.url(), room, false));
        await(Follower::hasJoined);
        return this;
    }

    /** The same with workers, each in a group of its own. */
    Audience withWorkers() throws IOException {
        Room room = room();
        for (Client client : site.clients()) {
            followers.add(ClientFollower.consuming(prefix(), client, room));
        }
        followers.add(new CommandFollower(prefix(), site, site.url(), room, true));
        await(Follower::hasJoined);
        return this;
    }

    String prefix() {
        return role + ": ";
    }

    void await(Predicate<Follower> state) {
        Follower.await(followers, state);
    }

    void each(Consumer<Room> step) {
        rooms.forEach(step);
    }

    /** Appends to each room, and waits until all have the events. */
    void deliver() {
        int count = 2 + site.random.nextInt(3);
        each(room -> room.append(count));
        await(Follower::hasNewest);
    }

    /** Finishes each room, and waits for the end of all. */
    void finish() {
        each(Room::finish);
        awaitEnd();
    }

    void awaitEnd() {
        await(follower -> false);
    }

    void noteSummaries() {
        followers.forEach(follower -> site.outcomes.add(follower.summary()));
    }

    /** A busy node may miss its lease, and then refuses followers for a moment. So in a cluster, only the summaries count. */
    void noteTranscripts() {
        followers.forEach(
                follower -> site.outcomes.add(site.nodes.size() == 1 ? follower.transcript() : follower.summary()));
    }
}
