package dev.tidemark.loadtest.compare.systems;

import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.Job;
import dev.tidemark.loadtest.compare.report.Side;
import dev.tidemark.loadtest.compare.systems.Turn.Contender;
import dev.tidemark.loadtest.system.DurableStreamsServer;
import dev.tidemark.loadtest.system.KafkaServer;
import dev.tidemark.loadtest.system.NatsServer;
import dev.tidemark.loadtest.system.RedisServer;
import dev.tidemark.loadtest.system.Tidemark;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The systems that can be compared. */
record Contenders(CompareOptions options) {
    /** Those that the options ask for and that have something to do; some may miss what they need. */
    List<Contender> wanted() {
        List<Contender> all = new ArrayList<>();
        for (String fsync : options.fsyncs()) {
            all.add(tidemark(Side.TIDEMARK, fsync));
            if (options.hasOld()) {
                all.add(tidemark(Side.OLDER, fsync));
                all.add(tidemark(Side.OLDER_AGAIN, fsync));
            }
            all.add(redis(fsync));
        }
        // NATS and Kafka run with their own defaults only beside a Tidemark that doesn't force either.
        for (String fsync : options.fsyncs().equals(List.of("always")) ? List.of("always") : List.of("", "always")) {
            all.add(nats(fsync));
            all.add(kafka(fsync));
        }
        all.add(durableStreams());
        all.add(new Contender("disk", Side.DISK.title(), "", Job.APPENDS, "", () -> new DiskTurn(options)));
        return all.stream()
                .filter(each -> options.peers().contains(each.word()))
                .filter(each -> each.jobs().stream().anyMatch(options.jobs()::contains))
                .toList();
    }

    private Contender tidemark(Side side, String fsync) {
        boolean own = side == Side.TIDEMARK;
        Tidemark.Start start =
                options.build(own ? options.jar() : options.old()).with(Map.of("TIDEMARK_REDIS_FSYNC", fsync));
        return new Contender(
                "tidemark",
                side.title(),
                fsync,
                own ? TidemarkTurn.JOBS : Job.APPENDS,
                "",
                () -> new TidemarkTurn(Tidemark.start(start), side, fsync, options));
    }

    private Contender redis(String fsync) {
        return new Contender(
                "redis",
                "Redis",
                fsync,
                RedisTurn.JOBS,
                "",
                () -> new RedisTurn(RedisServer.start(options.jar(), options.data(), fsync), fsync, options));
    }

    private Contender nats(String fsync) {
        return new Contender(
                "nats",
                "NATS JetStream",
                fsync,
                fsync.isEmpty() ? NatsTurn.JOBS : Job.APPENDS,
                NatsServer.missing(!fsync.isEmpty()),
                () -> new NatsTurn(NatsServer.start(options.data(), !fsync.isEmpty()), fsync, options));
    }

    private Contender durableStreams() {
        Path installed = options.build().resolve("durable-streams");
        return new Contender(
                "durable-streams",
                "Durable Streams (Node)",
                "",
                Job.APPENDS,
                DurableStreamsServer.missing(installed),
                () -> new DurableStreamsTurn(
                        DurableStreamsServer.start(installed, options.data()), installed, options));
    }

    private Contender kafka(String fsync) {
        Path classPath = options.build().resolve("kafka-classpath.txt");
        return new Contender(
                "kafka",
                "Kafka",
                fsync,
                KafkaTurn.JOBS,
                KafkaServer.missing(classPath),
                () -> new KafkaTurn(KafkaServer.start(classPath, options.data(), !fsync.isEmpty()), fsync, options));
    }
}
