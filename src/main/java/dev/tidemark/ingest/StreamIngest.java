package dev.tidemark.ingest;

import dev.tidemark.event.BodyHash;
import dev.tidemark.event.EventKey;
import dev.tidemark.event.ExpectedEnd;
import dev.tidemark.event.Finish;
import dev.tidemark.event.Limits;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.Producer;
import dev.tidemark.event.ProducerRequest;
import dev.tidemark.event.WriterOrder;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Adoption;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.ingest.body.BodyAdvice;
import dev.tidemark.ingest.body.BodyFormat;
import dev.tidemark.ingest.body.BodyParser;
import dev.tidemark.ingest.body.CloudEvent;
import dev.tidemark.ingest.body.Gunzip;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.runtime.Workers;
import dev.tidemark.stream.Appends;
import dev.tidemark.stream.Expiry;
import dev.tidemark.stream.GapImports;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.RenewalErrors;
import dev.tidemark.stream.StreamEdits;
import dev.tidemark.stream.Streams;
import io.vertx.core.Future;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Checks and parses requests, and passes their events to the keepers. Any thread, any number of contexts.
 *
 * <p>A body that would hold up an event loop for long is unpacked and parsed on a worker, any other on the caller's
 * loop. So two appends under way may overtake each other here. To have them stored in order, wait for the first before
 * calling with the second, as {@code http} does.
 */
public final class StreamIngest implements Ingest {
    private final Streams streams;
    private final StreamEdits changing;
    private final StreamWriter writer;
    private final BodyParser parser;
    private final Limits limits;
    private final BodyReading bodies;
    private final DurableWrites durable;

    /**
     * @param archive for {@code ack=archived}. Completes, on the caller's context, when the watermark has reached a position. Fails if the
     *     watermark is known not to get there soon; the events are in the live log all the same.
     */
    public StreamIngest(
            Streams streams,
            StreamEdits changing,
            Appends appends,
            GapImports gaps,
            BiFunction<LiveStream, Position, Future<Void>> archive,
            Limits limits,
            Workers workers,
            EventLoop.Current loops) {
        this.streams = streams;
        this.changing = changing;
        this.writer = new StreamWriter(streams, appends, gaps, archive, limits, loops);
        this.parser = new BodyParser(limits);
        this.limits = limits;
        this.bodies = new BodyReading(limits, workers);
        this.durable = new DurableWrites(streams, writer, bodies, limits, loops);
    }

    @Override
    public DurableWrites durable(StreamName name) {
        return durable;
    }

    @Override
    public Future<AppendResult> append(AppendRequest request) {
        try {
            Producer producer = request.producer().producer();
            BodyFormat format = request.options().split()
                    ? BodyFormat.splitOf(request.contentType())
                    : BodyFormat.of(request.contentType());
            boolean packed = Gunzip.isPacked(request.contentEncoding());
            long time = BodyReading.claimedTime(request.eventTime());
            if (request.body().length() > limits.bodyBytesMax()) {
                throw BodyParser.bodyTooLarge(limits.bodyBytesMax(), "the body");
            }
            byte[] small = BodyReading.smallBody(format, packed, request.body());
            return small == null
                    ? bodies.onWorker(
                                    body -> parse(request, format, time, producer, body),
                                    packed,
                                    request.body(),
                                    request.share())
                            .compose(good -> write(good, request))
                    : write(parse(request, format, time, producer, small), request);
        } catch (Problem e) {
            return Future.failedFuture(BodyReading.storedNothing(e));
        } catch (RuntimeException e) {
            return Future.failedFuture(e);
        }
    }

    private Future<AppendResult> write(StreamWriter.Request parsed, AppendRequest request) {
        Sender sender = request.sender();
        ProducerRequest once = parsed.once();
        if (request.member() != AppendRequest.WHOLE
                && once != null
                && once.producer().isEventKeys()) {
            // Each key belongs to one member.
            return request.anywhere()
                    .apply(new Part(
                            parsed.stream(),
                            AppendRequest.WHOLE,
                            parsed.events(),
                            once,
                            parsed.connection(),
                            Map.copyOf(parsed.lifetimes()),
                            sender.onlyAppends(),
                            parsed.archived()));
        }
        return sender.loggingFinish(
                parsed.events(), parsed.connection(), writer.append(parsed, request.share(), sender.onlyAppends()));
    }

    @Override
    public Future<List<Position>> store(ReadyEvents events) {
        try {
            return writer.append(events);
        } catch (RuntimeException e) {
            return Future.failedFuture(e);
        }
    }

    @Override
    public Future<AppendResult> storePart(Part part) {
        try {
            return writer.append(part);
        } catch (RuntimeException e) {
            return Future.failedFuture(e);
        }
    }

    @Override
    public Future<Void> create(StreamName name) {
        return streams.use(name).compose(found -> streams.findOrCreate(name)).mapEmpty();
    }

    private StreamWriter.Request parse(
            AppendRequest request, BodyFormat format, long time, @Nullable Producer producer, byte[] sent) {
        byte[] body = format.decode(sent);
        CloudEvent cloudEvent = request.options().cloudEvent();
        String finish = request.life().finish();
        Map<String, String> kept = request.options().kept();
        if (kept != null && cloudEvent == null && format.form() == BodyFormat.Form.ENVELOPES) {
            throw Problem.badParameter(
                    "headers", "parameter 'headers' doesn't go with envelopes; give each envelope its 'headers'");
        }
        List<NewEvent> data = cloudEvent != null
                ? parser.parse(cloudEvent, format, body, time)
                : finish != null && body.length == 0 ? List.of() : parser.parse(format, body, time);
        Sender sender = request.sender();
        sender.forbid(finish != null, "finishing a stream");
        sender.check(data, request.life().lifetimes());
        if (kept != null && data.isEmpty()) {
            throw Problem.badParameter(
                    "headers", "parameter 'headers' needs an event, because a finish takes no headers");
        }
        List<NewEvent> events =
                request.life().around(AddedHeaders.to(data, request.options().added(), sender, parser));
        byte[] said = cloudEvent == null ? body : events.get(0).payload();
        if (events.get(0).importId() != null && !request.mayImport()) {
            throw new Problem(
                    Problem.Kind.FORBIDDEN,
                    "events with ids of their own are an import, which needs the right 'admin'");
        }
        ProducerRequest once = sender.requestOfKeys(data, producer, request.connection());
        ExpectedEnd condition = request.expectedEnd();
        if (once != null && condition != null) {
            throw Sender.refusalBesideKeys(
                    condition.isStart() && condition.generation() == null
                            ? ExpectedEnd.IF_NONE_MATCH
                            : ExpectedEnd.IF_MATCH,
                    Objects.requireNonNull(NewEvent.firstKeyed(data)));
        }
        if (producer != null) {
            once = sender.request(producer, hash(format, time, finish, said), request.connection());
            boolean isOneEvent =
                    events.size() == 1 && !Finish.ends(events) && events.get(0).importId() == null;
            if (producer.isIdempotencyKey() && isOneEvent) {
                once = once.ofEvent(new EventKey.Hashes().of(data.get(0)));
            }
        }
        return new StreamWriter.Request(
                request.name(),
                request.member(),
                request.rescueLate()
                        ? events.stream().map(NewEvent::rescuedIfLate).toList()
                        : events,
                once,
                request.expectedEnd(),
                request.connection(),
                request.archived(),
                cloudEvent == null ? hint(request, format, body, data) : null,
                request.life().lifetimes(),
                WriterOrder.ANY);
    }

    private static @Nullable String hint(AppendRequest request, BodyFormat format, byte[] body, List<NewEvent> events) {
        return events.size() == 1 ? BodyAdvice.ofOneEvent(format, request.contentType() != null, body) : null;
    }

    /** Hash of everything that a request says: format and type, claimed time, finish, and unpacked body. */
    static BodyHash hash(BodyFormat format, long time, @Nullable String finish, byte[] body) {
        byte[] form = (format.form().name() + " " + format.type() + (format.split() ? " split" : "")
                        + (finish == null ? "" : " finish " + finish))
                .getBytes(StandardCharsets.UTF_8);
        return BodyHash.of(form, ByteBuffer.allocate(9).putLong(time).array(), body);
    }

    @Override
    public List<StreamInfo> streams(List<String> prefixes, String after, int limit) {
        return streams.list(prefixes, after, limit).stream().map(this::listed).toList();
    }

    @Override
    public List<StreamInfo> streams(List<String> prefixes, String after, Predicate<String> wanted, int limit) {
        return streams.list(prefixes, after, wanted, limit).stream()
                .map(this::listed)
                .toList();
    }

    /** An adopted stream that is just being renewed or deleted has no status. That mustn't fail the whole list. */
    private StreamInfo listed(LiveStream stream) {
        try {
            return info(stream);
        } catch (Problem problem) {
            if (!RenewalErrors.appliesTo(stream) && !Problem.isNotFound(problem)) {
                throw problem;
            }
            return info(stream, Map.of());
        }
    }

    @Override
    public StreamInfo stream(StreamName name) {
        return info(find(name));
    }

    @Override
    public Future<StreamInfo> describe(StreamName name) {
        return streams.lookUp(name)
                .compose(stream -> stream == null ? Future.failedFuture(streams.absent(name)) : check(stream));
    }

    private Future<StreamInfo> check(LiveStream stream) {
        return streams.queryAdopted(stream).map(adopted -> info(stream, adopted));
    }

    private LiveStream find(StreamName name) {
        LiveStream stream = streams.find(name);
        if (stream == null) {
            throw streams.absent(name);
        }
        return stream;
    }

    @Override
    public Future<Put> put(StreamName name, Map<String, @Nullable Object> settings) {
        try {
            LiveStream there = streams.find(name);
            Map<String, @Nullable Object> others = new LinkedHashMap<>(settings);
            Adoption adoption = AdoptionChanges.take(name, others, there == null ? null : there.adoption());
            Map<Setting, @Nullable Object> changes = SettingChanges.parse(others);
            return (adoption == null ? changing.put(name, changes) : streams.adopt(name, adoption, changes))
                    .map(put -> new Put(info(put.stream()), put.created()));
        } catch (RuntimeException e) {
            return Future.failedFuture(e);
        }
    }

    @Override
    public Future<Boolean> expire(StreamName name, Expiry expiry) {
        return streams.expire(name, expiry);
    }

    @Override
    public Future<String> delete(StreamName name) {
        return changing.delete(name);
    }

    @Override
    public List<String> collectionsOf(StreamName name) {
        LiveStream stream = streams.find(name);
        return stream == null ? List.of() : streams.collectionsOf(stream);
    }

    @Override
    public Future<Void> release(StreamName name, String entry) {
        LiveStream stream = find(name);
        Position id = Position.parseOrNull(entry);
        if (id == null) {
            throw Problem.badParameter(
                    "id",
                    "parameter 'id' is '" + Problem.quote(entry)
                            + "'; allowed is an id of Redis, such as 1718000000123-4");
        }
        return streams.release(stream, id);
    }

    @Override
    public Future<Void> importGap(StreamName name, @Nullable Position from, @Nullable Position to) {
        return writer.importGap(name, from, to);
    }

    private StreamInfo info(LiveStream stream) {
        return info(stream, streams.adopted(stream));
    }

    private static StreamInfo info(LiveStream stream, Map<String, Object> adopted) {
        return new StreamInfo(stream.id(), stream.settings(), stream.createdMs(), adopted);
    }
}
