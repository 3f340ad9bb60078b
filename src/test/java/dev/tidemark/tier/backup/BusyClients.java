package dev.tidemark.tier.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.support.Seed;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import dev.tidemark.tier.backup.BusyModel.Event;
import dev.tidemark.tier.backup.BusyModel.Life;
import dev.tidemark.tier.backup.BusyModel.Removal;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpRequest;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Clients that append, work in groups, erase, lower limits, and delete streams and create them anew, until they are closed. They keep the
 * {@link BusyModel}. A stream has one request at a time, so each response belongs to a known generation.
 */
final class BusyClients implements AutoCloseable {
    private static final long DAY_MS = 86_400_000;
    private static final int FIRST_DAY = -400;

    /** The days of an import that fit its size limit with room to spare. */
    private static final int DAYS_KEPT = 5;

    private enum Kind {
        YOUNG("young/", 8, 0, "{}"),
        FOLDER("folder/", 4, 1_500, "{}"),
        STRIPES("stripes/", 3, 100, "{\"stripes\":3}"),
        SPREAD("spread/", 3, 100, "{\"spread\":2}"),
        HEADERS("headers/", 3, 100, "{}"),
        AGED("aged/", 2, 700, "{\"archive_max_age\":\"500d\"}"),
        SIZED("sized/", 2, 700, "{\"archive_max_bytes\":\"256KiB\"}"),
        EXPIRING("expiring/", 3, 0, "{\"expire_after\":\"2s\"}"),
        GROUPS("jobs/", 4, 100, "{}"),
        SOURCE(BusyModel.SOURCES, 4, 100, "{}"),
        COLLECTION("all/", 2, 0, "{\"collect\":\"" + BusyModel.SOURCES + "\"}");

        final String prefix;
        final int streams;
        final int padding;
        final String settings;

        Kind(String prefix, int streams, int padding, String settings) {
            this.prefix = prefix;
            this.streams = streams;
            this.padding = padding;
            this.settings = settings;
        }

        boolean isImported() {
            return this == AGED || this == SIZED;
        }
    }

    /** A name, and the stream that has it now. */
    private static final class Slot {
        final Lock lock = new ReentrantLock();
        final Kind kind;
        final int number;
        Life life;

        /** The time at which each day of an import was acknowledged. */
        final List<Long> days = new ArrayList<>();

        Slot(Kind kind, int number) {
            this.kind = kind;
            this.number = number;
        }

        String name() {
            return kind.prefix + number;
        }

        String path() {
            return Api.stream(name());
        }
    }

    /** True while a backup runs. Deletions are frequent then, and otherwise rare, so that most streams live through several runs. */
    volatile boolean isBackingUp;

    /** The start of the last backup that has ended. Limits remove no later event, because that would be a real hole. */
    volatile long backedUp;

    private final Api api;
    private final BusyModel model;
    private final long todayMs = System.currentTimeMillis() / DAY_MS * DAY_MS;
    private final List<Slot> slots = new ArrayList<>();
    private final AtomicLong numbers = new AtomicLong();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Future<?>> clients = new ArrayList<>();
    private volatile boolean isClosed;

    BusyClients(Api api, BusyModel model, boolean inCluster) {
        this.api = api;
        this.model = model;
        Random random = new Random(Seed.value());
        for (Kind kind : Kind.values()) {
            for (int i = 0; i < kind.streams && (inCluster || kind != Kind.SPREAD); i++) {
                slots.add(new Slot(kind, i));
                create(slots.get(slots.size() - 1), random);
            }
        }
        Predicate<Slot> isWritten = slot -> slot.kind != Kind.COLLECTION && slot.kind != Kind.EXPIRING;
        start(15, isWritten, this::append);
        start(15, isWritten, this::append);
        start(100, slot -> slot.kind == Kind.GROUPS, this::work);
        start(100, isWritten, this::erase);
        start(1_000, slot -> slot.kind == Kind.COLLECTION, this::eraseCopies);
        start(1_000, slot -> slot.kind == Kind.AGED, this::lowerAgeLimit);
        start(1_000, slot -> slot.kind == Kind.EXPIRING, this::replaceIfExpired);
        // The first stream of each kind stays.
        start(1_500, slot -> slot.number > 0, this::replace);
        start(100, slot -> slot.number > 0 && isBackingUp, this::replace);
    }

    private void start(long pauseMs, Predicate<Slot> wanted, BiConsumer<Slot, Random> step) {
        Random random = new Random(Seed.value() * 100 + clients.size());
        clients.add(threads.submit(() -> {
            while (!isClosed) {
                List<Slot> some = slots.stream().filter(wanted).toList();
                Slot slot = some.isEmpty() ? null : some.get(random.nextInt(some.size()));
                if (slot != null && slot.lock.tryLock()) {
                    try {
                        step.accept(slot, random);
                    } finally {
                        slot.lock.unlock();
                    }
                }
                Waiting.ms(pauseMs);
            }
        }));
    }

    /** Repeats a request while the server is unavailable. */
    private static Api.Answer expect(List<Integer> statuses, Supplier<Api.Answer> request) {
        Api.Answer answer = request.get();
        if (answer.status() == 503) {
            answer = Waiting.await().until(request::get, next -> next.status() != 503);
        }
        if (!statuses.contains(answer.status())) {
            throw new AssertionError(answer.response().request() + ": " + answer.text());
        }
        return answer;
    }

    private Api.Answer send(String method, String path, Object json, Integer... statuses) {
        return expect(
                List.of(statuses),
                () -> api.send(api.request(path)
                        .header("Content-Type", "application/json")
                        .method(method, HttpRequest.BodyPublishers.ofString(json.toString()))));
    }

    // ---- streams

    private void create(Slot slot, Random random) {
        String generation =
                send("PUT", slot.path(), slot.kind.settings, 201).json().getString("generation");
        Life life = new Life(
                slot.name(),
                generation,
                model.now(),
                slot.kind == Kind.STRIPES || slot.kind == Kind.SPREAD,
                slot.kind == Kind.COLLECTION);
        slot.life = life;
        slot.days.clear();
        if (slot.kind == Kind.EXPIRING) {
            life.deletion.allow(life.created);
        }
        model.lives.add(life);
        if (slot.kind == Kind.GROUPS) {
            send("PUT", slot.path() + "/groups/" + BusyModel.GROUP, "{\"on_gap\":\"continue\"}", 201);
            life.worked.put(model.now(), 0L);
        }
        if (slot.kind.isImported()) {
            importDays(slot, random, 7);
        } else if (slot.kind != Kind.COLLECTION) {
            append(slot, random);
        }
    }

    private void replace(Slot slot, Random random) {
        slot.life.deletion.allow(model.now());
        send("DELETE", slot.path(), "", 204, 404);
        slot.life.deletion.acknowledge(model.now());
        model.deletions.incrementAndGet();
        // At times the name stays unused for a moment.
        Waiting.ms(random.nextBoolean() ? 0 : 300);
        create(slot, random);
    }

    private void replaceIfExpired(Slot slot, Random random) {
        if (api.get(slot.path() + "/seam").status() == 404) {
            slot.life.deletion.acknowledge(model.now());
            create(slot, random);
        }
    }

    // ---- events

    private void append(Slot slot, Random random) {
        if (!slot.kind.isImported()) {
            List<JsonObject> envelopes = new ArrayList<>();
            for (int left = slot.kind == Kind.YOUNG ? 1 : 1 + random.nextInt(4); left > 0; left--) {
                envelopes.add(envelope(slot, random));
            }
            store(slot, envelopes);
        } else if (slot.days.stream().filter(day -> day > backedUp).count() < DAYS_KEPT - 1
                && FIRST_DAY + slot.days.size() < -2) {
            importDays(slot, random, 1);
        }
    }

    private JsonObject envelope(Slot slot, Random random) {
        long number = numbers.incrementAndGet();
        byte[] padding = new byte[slot.kind.padding];
        random.nextBytes(padding);
        JsonObject envelope = JsonObject.of(
                "data", JsonObject.of("n", number, "pad", Base64.getEncoder().encodeToString(padding)));
        return slot.kind == Kind.HEADERS ? envelope.put("headers", JsonObject.of("n", "" + number)) : envelope;
    }

    private void store(Slot slot, List<JsonObject> envelopes) {
        byte[] body = String.join(
                        "\n", envelopes.stream().map(JsonObject::encode).toList())
                .getBytes(UTF_8);
        HttpRequest.Builder request = api.request(slot.path() + "/events?ids=true")
                .header("Content-Type", "application/vnd.tidemark.events+ndjson")
                .POST(HttpRequest.BodyPublishers.ofByteArray(body));
        if (!envelopes.get(0).containsKey("id")) {
            // An append that gets 503 may be stored. An import's ids make its retry safe.
            request.header("Idempotency-Key", "" + numbers.incrementAndGet());
        }
        Api.Answer answer = expect(
                slot.kind == Kind.EXPIRING ? List.of(200, 201, 404) : List.of(200, 201), () -> api.send(request));
        JsonArray ids = answer.json().getJsonArray("ids", new JsonArray());
        for (int i = 0; i < ids.size(); i++) {
            long number = envelopes.get(i).getJsonObject("data").getLong("n");
            slot.life.events.put(
                    ids.getString(i), new Event(number, slot.kind == Kind.HEADERS, model.now(), new Removal()));
        }
        model.events.addAndGet(ids.size());
    }

    /** The id of an imported event. Days count from the stream's first. */
    private String id(int day, int event) {
        return EventId.of(new Position(todayMs + (FIRST_DAY + day) * DAY_MS + event, 0))
                .toString();
    }

    private void importDays(Slot slot, Random random, int days) {
        int end = slot.days.size() + days;
        List<JsonObject> envelopes = new ArrayList<>();
        for (int day = slot.days.size(); day < end; day++) {
            for (int event = 0; event < 10; event++) {
                envelopes.add(envelope(slot, random).put("id", id(day, event)));
            }
        }
        long sent = model.now();
        store(slot, envelopes);
        if (slot.kind == Kind.SIZED) {
            slot.life
                    .events
                    .headMap(id(end - DAYS_KEPT, 0))
                    .values()
                    .forEach(event -> event.removal().allow(sent));
        }
        while (slot.days.size() < end) {
            slot.days.add(model.now());
        }
    }

    private void lowerAgeLimit(Slot slot, Random random) {
        int old = (int) slot.days.stream().filter(day -> day < backedUp).count() - DAYS_KEPT;
        if (old > 0) {
            // One day more, in case midnight passes.
            slot.life
                    .events
                    .headMap(id(old + 2, 0))
                    .values()
                    .forEach(event -> event.removal().allow(model.now()));
            send("PUT", slot.path(), JsonObject.of("archive_max_age", (-FIRST_DAY - old) + "d"), 200);
        }
    }

    private void work(Slot slot, Random random) {
        String group = slot.path() + "/groups/" + BusyModel.GROUP;
        List<String> ids =
                send("POST", group + "/take", "{\"consumer\":\"a\",\"max\":20}", 200)
                        .json()
                        .getJsonArray("events")
                        .stream()
                        .map(event -> ((JsonObject) event).getString("id"))
                        .toList();
        if (!ids.isEmpty()) {
            long count = send("POST", group + "/ack", JsonObject.of("consumer", "a", "ids", ids), 200)
                    .json()
                    .getLong("count");
            slot.life.worked.put(model.now(), slot.life.worked.lastEntry().getValue() + count);
        }
    }

    // ---- erasures

    private void erase(Slot slot, Random random) {
        List<Map.Entry<String, Event>> left = slot.life.events.entrySet().stream()
                .filter(event -> event.getValue().removal().acknowledged == BusyModel.NEVER)
                .toList();
        if (left.size() < 2) {
            return;
        }
        if (random.nextInt(6) > 0) {
            Map.Entry<String, Event> one = left.get(random.nextInt(left.size()));
            erase(
                    slot.path() + "/events/" + one.getKey(),
                    List.of(one.getValue().removal()));
        } else {
            int end = 1 + random.nextInt(left.size() / 2);
            erase(
                    slot.path() + "/events?before=" + left.get(end).getKey(),
                    left.subList(0, end).stream()
                            .map(event -> event.getValue().removal())
                            .toList());
        }
    }

    private void eraseCopies(Slot slot, Random random) {
        List<JsonObject> copies = expect(
                        List.of(200), () -> api.ndjson(slot.path() + "/events?on_gap=continue&limit=100"))
                .text()
                .lines()
                .map(JsonObject::new)
                .filter(line -> line.containsKey("data"))
                .toList();
        if (copies.size() > 1) {
            int end = 1 + random.nextInt(copies.size() / 2);
            boolean isSingle = random.nextBoolean();
            erase(
                    slot.path()
                            + (isSingle ? "/events/" : "/events?before=")
                            + copies.get(end).getString("id"),
                    copies.subList(isSingle ? end : 0, isSingle ? end + 1 : end).stream()
                            .map(copy -> copy.getJsonObject("data").getJsonObject("data", new JsonObject()))
                            .filter(payload -> payload.containsKey("n"))
                            .map(payload ->
                                    slot.life.erasedCopies.computeIfAbsent(payload.getLong("n"), n -> new Removal()))
                            .toList());
        }
    }

    /** 409 refuses a provisional event. 410 records the erasure of a pruned one. */
    private void erase(String path, List<Removal> events) {
        events.forEach(event -> event.allow(model.now()));
        if (send("DELETE", path, "", 200, 409, 410).status() != 409) {
            events.forEach(event -> event.acknowledge(model.now()));
            model.erasures.incrementAndGet();
        }
    }

    /** Throws the failure of any client that has ended. */
    void check() throws ExecutionException, InterruptedException {
        for (Future<?> client : clients) {
            if (isClosed || client.isDone()) {
                client.get();
            }
        }
    }

    @Override
    public void close() throws ExecutionException, InterruptedException {
        isClosed = true;
        threads.shutdown();
        check();
    }
}
