package dev.tidemark.cli;

import dev.tidemark.cli.terminal.Arguments;
import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.cli.terminal.GroupStart;
import dev.tidemark.cli.terminal.ServerOptions;
import dev.tidemark.cli.terminal.Terminal;
import dev.tidemark.cli.terminal.TimeArgument;
import dev.tidemark.client.Group;
import dev.tidemark.client.GroupInfo;
import dev.tidemark.client.PendingEvent;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.wire.JsonText;
import dev.tidemark.event.id.Problem;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code groups}: manages the consumer groups of a stream. Each subcommand is a method. */
@Command(
        name = "groups",
        description = "List, show, create, change, move or delete consumer groups, and retry or discard their jobs.",
        addMethodSubcommands = false)
final class GroupsCommand implements Runnable {
    static final List<String> SUBCOMMANDS =
            List.of("list", "show", "create", "set", "move", "retry", "discard", "delete");
    private static final String SETTING = "A setting, such as ack_wait=5m or paused=true; null resets it.";

    private final Terminal terminal;

    @Mixin
    private ServerOptions server = new ServerOptions();

    /** The first two arguments of a subcommand about one group. */
    static final class Named {
        @Parameters(index = "0", paramLabel = "STREAM", description = "Name of the stream.")
        private String stream = "";

        @Parameters(index = "1", paramLabel = "GROUP", description = "Name of the group.")
        private String group = "";

        String stream() {
            return Arguments.stream(stream);
        }

        String group() {
            return Arguments.group(group);
        }
    }

    GroupsCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public void run() {
        throw CommandFailure.usage("a subcommand is missing: " + String.join(", ", SUBCOMMANDS));
    }

    private <T> T callGroup(Named named, Function<Group, T> talk) {
        return server.ask(client -> talk.apply(client.group(named.stream(), named.group())));
    }

    @Command(
            description = "List the groups of a stream or of all streams, and how far each is behind.",
            mixinStandardHelpOptions = true)
    void list(
            @Option(
                            names = "--wide",
                            description =
                                    "Add the age of the oldest pending event, the waiting events and the order key (default on a terminal).")
                    boolean wide,
            @Parameters(paramLabel = "STREAM", description = "Name of the stream; all by default.", arity = "0..1")
                    @Nullable
                    String stream) {
        if (stream == null) {
            AllGroups.print(server, terminal, wide || terminal.outIsTerminal());
            return;
        }
        String name = Arguments.stream(stream);
        terminal.print(
                GroupList.groups(server.ask(client -> client.groupStatuses(name)), wide || terminal.outIsTerminal()));
        terminal.flush();
    }

    @Command(description = "Show a group's settings, position and consumers.", mixinStandardHelpOptions = true)
    void show(
            @Mixin Named named,
            @Option(names = "--pending", description = "List its pending events instead.") boolean pending,
            @Option(names = "--dead", description = "List its dead letters instead.") boolean dead,
            @Option(
                            names = "--wide",
                            description =
                                    "Add each event's key and last failure to these lists (default on a terminal).")
                    boolean wide) {
        if (pending && dead) {
            throw CommandFailure.usage("--pending and --dead exclude each other");
        }
        if (!pending && !dead) {
            terminal.print(JsonText.indent(server.ask(client -> call(client, "GET", named))) + "\n");
        } else {
            boolean showsFailures = wide || terminal.outIsTerminal();
            boolean hasFailures = callGroup(
                    named,
                    group -> printEvents(
                            dead ? group.deadLetters() : group.pendingEvents(),
                            showsFailures,
                            showsFailures && group.show().orderKey().isPresent()));
            if (hasFailures && !showsFailures) {
                terminal.flush();
                terminal.note("--wide shows the last failure of each event");
            }
        }
        terminal.flush();
    }

    /** Prints a table of events. Returns true if any has a last failure. */
    private boolean printEvents(Stream<PendingEvent> events, boolean wide, boolean keyed) {
        boolean hasFailures = false;
        terminal.print(GroupList.eventsHeading(wide, keyed));
        for (Iterator<PendingEvent> rest = events.iterator(); rest.hasNext(); ) {
            PendingEvent event = rest.next();
            terminal.print(GroupList.event(event, wide, keyed));
            hasFailures |= !event.lastFailure().isEmpty();
        }
        return hasFailures;
    }

    private static byte[] call(TidemarkClient client, String method, Named named) {
        return StreamsCommand.call(client, method, Map.of(), "streams", named.stream(), "groups", named.group());
    }

    @Command(description = "Create a group, or change settings of one that exists.", mixinStandardHelpOptions = true)
    void create(
            @Mixin Named named,
            @Parameters(
                            index = "2..*",
                            arity = "0..*",
                            paramLabel = "KEY=VALUE",
                            description = {
                                SETTING,
                                "The start is after=earliest (default), latest, a cursor, an id or a time."
                            })
                    @Nullable
                    List<String> written) {
        Map<String, @Nullable Object> settings = GroupStart.in(
                Arguments.settings(written == null ? List.of() : written), named.stream(), server, terminal);
        boolean created = callGroup(named, group -> group.create(settings));
        print(named, created ? "created" : settings.containsKey("after") ? "exists, and wasn't moved" : "exists");
    }

    @Command(description = "Change settings of a group.", mixinStandardHelpOptions = true)
    void set(
            @Mixin Named named,
            @Parameters(index = "2..*", arity = "1..*", paramLabel = "KEY=VALUE", description = SETTING)
                    List<String> changes) {
        Map<String, @Nullable Object> settings = Arguments.settings(changes);
        if (settings.containsKey("after")) {
            throw CommandFailure.usage("after counts only at creation; use 'tidemark groups move'");
        }
        boolean unused = callGroup(named, group -> {
            // A mistyped name must not create a group.
            var unusedInfo = group.show();
            return group.create(settings);
        });
        print(named, String.join(" ", changes));
    }

    @Command(description = "Set a group's position. Pending events stay.", mixinStandardHelpOptions = true)
    void move(
            @Mixin Named named,
            @Parameters(
                            index = "2",
                            paramLabel = "AFTER",
                            description = "earliest, latest, a cursor, an id, or a time: " + TimeArgument.FORMS
                                    + ". A date alone is UTC.")
                    String after) {
        String place = GroupStart.of(after, named.stream(), server, terminal);
        GroupInfo moved = callGroup(named, group -> group.move(place));
        String position = moved.position();
        print(named, position == null ? "goes on with the earliest event" : "goes on after " + position);
        if (moved.pending() > 0) {
            terminal.note(moved.pending()
                    + (moved.pending() == 1 ? " pending or scheduled job stays" : " pending or scheduled jobs stay")
                    + "; 'tidemark groups discard STREAM GROUP --pending' discards such jobs");
        }
    }

    @Command(description = "Redeliver dead letters.", mixinStandardHelpOptions = true)
    void retry(
            @Mixin Named named,
            @Option(names = "--delayed", description = "Also end the delay of events that have failed.")
                    boolean delayed,
            @Parameters(index = "2..*", arity = "0..*", paramLabel = "ID", description = "The events (default: all).")
                    @Nullable
                    List<String> ids) {
        if (delayed) {
            report(named, callGroup(named, group -> group.retryWithDelayed(ids)), "dead or delayed event", "due again");
            return;
        }
        report(
                named,
                callGroup(named, group -> ids == null ? group.retryAll() : group.retry(ids)),
                "dead letter",
                "due again");
    }

    private void report(Named named, Group.Settled settled, String kind, String outcome) {
        print(named, settled.count() + " " + kind + (settled.count() == 1 ? " is " : "s are ") + outcome);
        if (!settled.ignored().isEmpty()) {
            throw CommandFailure.refused("these are no " + kind + "s: " + String.join(" ", settled.ignored()));
        }
    }

    @Command(
            description = "Discard dead letters, or pending jobs. The stream's events stay.",
            mixinStandardHelpOptions = true)
    void discard(
            @Mixin Named named,
            @Option(names = "--yes", description = "Don't ask for confirmation on a terminal.") boolean yes,
            @Option(names = "--all", description = "Discard all dead letters of the group.") boolean all,
            @Option(
                            names = "--pending",
                            description =
                                    "Discard pending jobs instead, also scheduled and held ones: those named, or all.")
                    boolean pending,
            @Parameters(index = "2..*", arity = "0..*", paramLabel = "ID", description = "The events.") @Nullable
                    List<String> ids) {
        if (ids == null ? !all && !pending : all) {
            throw CommandFailure.usage("name either the ids of dead letters or --all; --pending discards pending jobs");
        }
        String kind = pending ? "pending job" : "dead letter";
        if (ids == null
                && !yes
                && !terminal.agrees("Discard all " + kind + "s of the group '" + named.group() + "'?")) {
            throw CommandFailure.refused("nothing was discarded");
        }
        report(named, callGroup(named, group -> acknowledgeListed(group, pending, ids)), kind, "discarded");
        if (pending && ids == null && callGroup(named, Group::show).behindMs().orElse(0) > 0) {
            terminal.note(
                    "jobs that the group hasn't reached stay; 'tidemark groups move STREAM GROUP latest' skips them");
        }
    }

    /**
     * Acknowledges only ids that are listed as dead, or as pending, because an ack ends both kinds.
     *
     * @param ids null for all
     */
    private static Group.Settled acknowledgeListed(Group group, boolean pending, @Nullable List<String> ids) {
        Set<String> unseen = new LinkedHashSet<>(ids == null ? List.of() : ids);
        int count = 0;
        String after = null;
        do {
            Group.Page page = pending ? group.pending(null, after) : group.dead(after);
            List<String> listed = page.events().stream()
                    .map(Group.Pending::id)
                    .filter(id -> ids == null || unseen.contains(id))
                    .toList();
            listed.forEach(unseen::remove);
            count += listed.isEmpty() ? 0 : group.ack(listed).count();
            after = page.next();
        } while (after != null && (ids == null || !unseen.isEmpty()));
        return new Group.Settled(count, List.copyOf(unseen));
    }

    @Command(
            description = "Delete a group with its pending events and dead letters. The stream's events stay.",
            mixinStandardHelpOptions = true)
    void delete(
            @Option(names = "--yes", description = "Don't ask for confirmation on a terminal.") boolean yes,
            @Option(
                            names = "--all",
                            description = "Delete all groups of the stream, also if their state can't be read.")
                    boolean all,
            @Parameters(index = "0", paramLabel = "STREAM", description = "Name of the stream.") String stream,
            @Parameters(index = "1", arity = "0..1", paramLabel = "GROUP", description = "Name of the group.") @Nullable
                    String group) {
        if (all == (group != null)) {
            throw CommandFailure.usage("name either a group or --all");
        }
        String name = Arguments.stream(stream);
        String[] path = group == null
                ? new String[] {"streams", name, "groups"}
                : new String[] {"streams", name, "groups", Arguments.group(group)};
        String what = group == null ? "all groups" : "the group '" + Problem.visible(group) + "'";
        if (!yes && !terminal.agrees("Delete " + what + " of the stream '" + Problem.visible(name) + "'?")) {
            throw CommandFailure.refused("nothing was deleted");
        }
        byte[] unused = server.ask(client -> StreamsCommand.call(client, "DELETE", Map.of(), path));
        terminal.print(Objects.requireNonNullElse(group, "all groups") + ": deleted\n");
        terminal.flush();
    }

    private void print(Named named, String outcome) {
        terminal.print(Problem.visible(named.group + ": " + outcome) + "\n");
        terminal.flush();
    }
}
