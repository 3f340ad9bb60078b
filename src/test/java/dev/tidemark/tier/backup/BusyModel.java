package dev.tidemark.tier.backup;

import dev.tidemark.support.client.Api;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/** All that {@link BusyClients} have sent and were told, and what a restore owes for that. Times are ticks of one counter. Any thread. */
final class BusyModel {
    static final long NEVER = Long.MAX_VALUE;
    static final String SOURCES = "src/";
    static final String GROUP = "workers";

    /** The times before a backup's start, and after its end. */
    record Run(long began, long ended) {}

    /** The removal of an event or a stream. */
    static final class Removal {
        /** From then on, it may be gone. */
        volatile long allowed = NEVER;
        /** From then on, it must be gone. */
        volatile long acknowledged = NEVER;

        void allow(long now) {
            allowed = Math.min(allowed, now);
        }

        void acknowledge(long now) {
            acknowledged = Math.min(acknowledged, now);
        }
    }

    /** An acknowledged event. Its payload has its number. */
    record Event(long number, boolean hasHeader, long acknowledged, Removal removal) {}

    /** One generation of a stream. */
    static final class Life {
        final String name;
        final String generation;
        final long created;
        final boolean hasStripes;
        final Removal deletion = new Removal();
        final NavigableMap<String, Event> events = new ConcurrentSkipListMap<>();

        /** The number of events that its group had acknowledged at each time; empty without a group. */
        final NavigableMap<Long, Long> worked = new ConcurrentSkipListMap<>();

        /** In a collection, the erasures of copies by their events' numbers; otherwise null. */
        final Map<Long, Removal> erasedCopies;

        Life(String name, String generation, long created, boolean hasStripes, boolean isCollection) {
            this.hasStripes = hasStripes;
            this.name = name;
            this.generation = generation;
            this.created = created;
            erasedCopies = isCollection ? new ConcurrentHashMap<>() : null;
        }

        @Override
        public String toString() {
            return name + "@" + generation;
        }
    }

    /** The ways in which one restore breaks a promise. */
    static final class Verdict {
        final List<String> findings = new ArrayList<>();
        long missing;
        long resurrected;
    }

    final Queue<Life> lives = new ConcurrentLinkedQueue<>();
    final AtomicLong events = new AtomicLong();
    final AtomicLong erasures = new AtomicLong();
    final AtomicLong deletions = new AtomicLong();
    private final AtomicLong clock = new AtomicLong();

    long now() {
        return clock.incrementAndGet();
    }

    /** Judges a server that has started from the restore of a run. */
    Verdict judge(Api restored, Run run, boolean acceptsLoss) {
        Judge judge = new Judge(restored, run, acceptsLoss);
        Map<String, String> generations = new HashMap<>();
        restored.get("/v1/streams").json().getJsonArray("streams").stream()
                .map(JsonObject.class::cast)
                .forEach(stream -> generations.put(stream.getString("stream"), stream.getString("generation")));
        for (Life life : lives) {
            if (life.generation.equals(generations.get(life.name))) {
                judge.present(life);
            } else {
                judge.absent(life);
            }
        }
        return judge.verdict;
    }

    private final class Judge {
        final Verdict verdict = new Verdict();
        private final Api restored;
        private final Run run;
        private final boolean acceptsLoss;

        Judge(Api restored, Run run, boolean acceptsLoss) {
            this.restored = restored;
            this.run = run;
            this.acceptsLoss = acceptsLoss;
        }

        void absent(Life life) {
            if (life.created < run.began && life.deletion.allowed > run.ended) {
                verdict.findings.add(life + " is missing");
                verdict.missing +=
                        numbers(life, event -> isOwed(event, event.removal)).size();
            }
        }

        void present(Life life) {
            if (life.deletion.acknowledged < run.began) {
                verdict.findings.add(life + " is back after its deletion");
                verdict.resurrected += life.events.size();
                return;
            }
            Api.Answer read = restored.ndjson(Api.stream(life.name) + "/events?on_gap=continue");
            if (read.status() == 404 && life.deletion.allowed == life.created) {
                // It has expired since the listing.
                return;
            }
            List<JsonObject> lines = read.text().lines().map(JsonObject::new).toList();
            if (read.status() != 200
                    || !"end".equals(lines.get(lines.size() - 1).getString("type"))) {
                verdict.findings.add(life + " can't be read: " + lines.get(lines.size() - 1));
                return;
            }
            checkGaps(life, lines);
            List<JsonObject> events = lines.stream()
                    .filter(line -> line.containsKey("data") && !line.getBoolean("erased", false))
                    .toList();
            if (life.erasedCopies == null) {
                checkEvents(life, events);
            } else {
                checkCopies(life, events);
            }
            checkGroup(life);
        }

        /** Only the time after the backup is lost. With stripes, that gap begins at the last event of the quietest one. */
        private void checkGaps(Life life, List<JsonObject> lines) {
            String last = life.events.entrySet().stream()
                    .filter(event -> isOwed(event.getValue(), event.getValue().removal))
                    .map(Map.Entry::getKey)
                    .reduce("", (older, newer) -> newer);
            // A collection's notices come as gaps too, and are judged with its copies.
            List<String> notices = lines.stream()
                    .filter(line -> line.getValue("data") instanceof JsonObject copy && copy.containsKey("gap"))
                    .map(line -> line.getString("id"))
                    .toList();
            for (JsonObject line : lines) {
                String reason = line.getString("reason", "expired");
                boolean isAfterBackup = reason.equals("lost")
                        && !acceptsLoss
                        && (life.hasStripes
                                || String.valueOf(line.getString("from")).compareTo(last) >= 0);
                if ("gap".equals(line.getString("type"))
                        && !reason.equals("expired")
                        && !isAfterBackup
                        && !notices.contains(line.getString("to"))) {
                    verdict.findings.add(life + " has " + line);
                }
            }
        }

        private void checkEvents(Life life, List<JsonObject> lines) {
            Map<Long, Integer> found = new HashMap<>();
            for (JsonObject line : lines) {
                long number = line.getJsonObject("data").getLong("n");
                found.merge(number, 1, Integer::sum);
                Event event = life.events.get(line.getString("id"));
                String header = line.getJsonObject("headers", new JsonObject()).getString("n", "");
                if (event != null && (event.number != number || !header.equals(event.hasHeader ? "" + number : ""))) {
                    verdict.findings.add(life + " has another event: " + line);
                }
            }
            compare(
                    life,
                    found,
                    numbers(life, event -> isOwed(event, event.removal)),
                    numbers(life, event -> event.removal.acknowledged < run.began));
        }

        /** A collection has the events of the sources that it has met, unless they were erased before their copy. */
        private void checkCopies(Life collection, List<JsonObject> lines) {
            Map<Long, Integer> found = new HashMap<>();
            lines.stream()
                    .map(line -> line.getJsonObject("data").getJsonObject("data", new JsonObject()))
                    .filter(payload -> payload.containsKey("n"))
                    .forEach(payload -> found.merge(payload.getLong("n"), 1, Integer::sum));
            List<String> noticed = lines.stream()
                    .map(line -> line.getJsonObject("data"))
                    .filter(copy -> "deleted"
                            .equals(copy.getJsonObject("gap", new JsonObject()).getString("reason")))
                    .map(copy -> copy.getString("generation"))
                    .toList();
            List<Long> owed = new ArrayList<>();
            for (Life source : lives) {
                if (source.name.startsWith(SOURCES)
                        && collection.created < Math.min(run.began, source.deletion.allowed)
                        && !noticed.contains(source.generation)) {
                    owed.addAll(numbers(
                            source,
                            event -> isOwed(event, event.removal)
                                    && isOwed(
                                            event, collection.erasedCopies.getOrDefault(event.number, new Removal()))));
                }
            }
            List<Long> erased = collection.erasedCopies.entrySet().stream()
                    .filter(copy -> copy.getValue().acknowledged < run.began)
                    .map(Map.Entry::getKey)
                    .toList();
            compare(collection, found, owed, erased);
        }

        private boolean isOwed(Event event, Removal removal) {
            return event.acknowledged < run.began && removal.allowed > run.ended;
        }

        private List<Long> numbers(Life life, Predicate<Event> wanted) {
            return life.events.values().stream()
                    .filter(wanted)
                    .map(Event::number)
                    .toList();
        }

        private void compare(Life life, Map<Long, Integer> found, List<Long> owed, List<Long> erased) {
            verdict.missing += report(life, "lacks", owed, number -> !found.containsKey(number));
            verdict.resurrected += report(life, "has the erased", erased, found::containsKey);
            var unused = report(life, "repeats", List.copyOf(found.keySet()), number -> found.get(number) > 1);
        }

        private int report(Life life, String what, List<Long> numbers, Predicate<Long> isWrong) {
            List<Long> wrong = numbers.stream().filter(isWrong).toList();
            if (!wrong.isEmpty()) {
                verdict.findings.add("%s %s %d events, such as %d; %s, deleted at %d"
                        .formatted(life, what, wrong.size(), wrong.get(0), run, life.deletion.allowed));
            }
            return wrong.size();
        }

        private void checkGroup(Life life) {
            Map.Entry<Long, Long> owed = life.worked.lowerEntry(run.began);
            if (owed != null) {
                Api.Answer group = restored.get(Api.stream(life.name) + "/groups/" + GROUP);
                if (group.status() != 200 || group.json().getLong("acknowledged") < owed.getValue()) {
                    verdict.findings.add(
                            "the group of " + life + " had acknowledged " + owed.getValue() + ": " + group.text());
                }
            }
        }
    }
}
