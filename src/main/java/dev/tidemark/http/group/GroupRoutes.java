package dev.tidemark.http.group;

import dev.tidemark.backend.Backend;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.GroupLimits;
import dev.tidemark.group.Groups.Existing;
import dev.tidemark.group.PendingQuery;
import dev.tidemark.group.Settle;
import dev.tidemark.http.Parameters;
import dev.tidemark.http.exchange.Exchange;
import java.util.List;

/** The routes of groups that respond without waiting for events. Any node serves them without forwarding. The caller has checked the right. */
public final class GroupRoutes {
    private static final List<String> PENDING = List.of("dead", "consumer", "after", "limit");
    private static final int PENDING_LIMIT_DEFAULT = 1_000;

    private final Backend backend;

    public GroupRoutes(Backend backend) {
        this.backend = backend;
    }

    public void list(Exchange exchange, StreamName stream) {
        exchange.on(backend.groups().list(stream), groups -> exchange.json(200, GroupJson.list(groups)));
    }

    public void deleteAll(Exchange exchange, StreamName stream) {
        exchange.on(backend.groups().deleteAll(stream), deleted -> exchange.empty(204));
    }

    public void show(Exchange exchange, GroupId group) {
        exchange.on(backend.groups().show(group), shown -> exchange.json(200, GroupJson.group(shown)));
    }

    /** Creates a group or changes its settings. Each worker may send this at its start, so only a caller with the right to manage changes an existing group. */
    public void put(Exchange exchange, GroupId group) {
        Existing existing = exchange.caller().mayManage(group.stream()) ? Existing.CHANGE : Existing.COMPARE;
        GroupRequest.collect(
                exchange,
                request -> exchange.on(
                        backend.groups().put(group, request.start(), request.settings(), existing),
                        put -> exchange.json(put.created() ? 201 : 200, GroupJson.group(put.group()))));
    }

    public void delete(Exchange exchange, GroupId group) {
        exchange.on(backend.groups().delete(group), deleted -> exchange.empty(204));
    }

    public void move(Exchange exchange, GroupId group) {
        GroupRequest.collect(
                exchange,
                request -> exchange.on(
                        backend.groups().move(group, request.move()),
                        moved -> exchange.json(200, GroupJson.group(moved))));
    }

    public void settle(Exchange exchange, GroupId group, Settle.Verb verb) {
        GroupRequest.collectIds(exchange, request -> {
            var settling = backend.groups().settle(group, request.settle(verb));
            exchange.on(settling, settled -> exchange.json(200, GroupJson.settled("{", settled, request)));
            return settling;
        });
    }

    public void leave(Exchange exchange, GroupId group) {
        GroupRequest.collect(
                exchange,
                request -> exchange.on(
                        backend.groups().settle(group, request.leave()),
                        settled -> exchange.json(200, GroupJson.settled("{", settled, request))));
    }

    public void pending(Exchange exchange, GroupId group) {
        Parameters parameters = Parameters.of(exchange.target.query(), PENDING);
        String after = parameters.text("after");
        String consumer = parameters.text("consumer");
        if (consumer != null) {
            GroupLimits.checkName("consumer", consumer);
        }
        PendingQuery query = new PendingQuery(
                parameters.flag("dead", false),
                after == null ? Position.ZERO : GroupRequest.id("after", after).next(),
                Position.MAX,
                consumer,
                0,
                (int) parameters.number("limit", PENDING_LIMIT_DEFAULT, 1, GroupLimits.EVENTS_MAX),
                true,
                true);
        exchange.on(backend.groups().pending(group, query), page -> exchange.json(200, GroupJson.pending(page)));
    }
}
