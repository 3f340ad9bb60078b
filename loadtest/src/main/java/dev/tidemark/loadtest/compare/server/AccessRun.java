package dev.tidemark.loadtest.compare.server;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.Ring;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.InTurns;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.system.ProcessFigures;
import dev.tidemark.loadtest.system.Programs;
import dev.tidemark.loadtest.system.ServerProcess;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** The CPU time that access control costs: servers without it, with tokens, and with TLS, in turns. */
public final class AccessRun {
    private static final int CONNECTIONS = 16;
    private static final int TAILED_EVENTS = 1_000;
    private static final String STREAM = "/v1/streams/access";

    /** The servers. */
    private enum Guard {
        NONE("without"),
        TOKEN("with a token"),
        TLS("with TLS");

        private final String title;

        Guard(String title) {
            this.title = title;
        }
    }

    private final CompareOptions options;
    private final Map<Guard, Tidemark> servers = new EnumMap<>(Guard.class);
    private String token = "";

    public AccessRun(CompareOptions options) {
        this.options = options;
    }

    /** Gives the part of the results. */
    public String run(String head) throws IOException, InterruptedException {
        try {
            start(ServerProcess.newDirectory(options.data(), "access"));
            return head + "\n" + measure();
        } finally {
            servers.values().forEach(Tidemark::close);
        }
    }

    private void start(Path directory) throws IOException, InterruptedException {
        Path tokens = directory.resolve("tokens.yaml");
        List<String> create =
                new ArrayList<>(List.of("token", "create", "load", "--admin", "--file", tokens.toString()));
        create.addAll(0, List.of("java", "-jar", options.jar().toString()));
        token = Programs.output(create)
                .lines()
                .filter(line -> line.startsWith("tdm_"))
                .findFirst()
                .orElseThrow();
        String certificate = directory.resolve("certificate.pem").toString();
        String key = directory.resolve("key.pem").toString();
        List<String> certify = new ArrayList<>(List.of("openssl", "req", "-x509", "-nodes", "-subj", "/CN=localhost"));
        certify.addAll(List.of("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1"));
        certify.addAll(List.of("-keyout", key, "-out", certificate));
        String unused = Programs.output(certify);
        servers.put(Guard.NONE, start(Map.of()));
        servers.put(Guard.TOKEN, start(Map.of("TIDEMARK_AUTH_TOKENS_FILE", tokens.toString())));
        servers.put(
                Guard.TLS, start(Map.of("TIDEMARK_HTTP_TLS_CERTIFICATE", certificate, "TIDEMARK_HTTP_TLS_KEY", key)));
    }

    private Tidemark start(Map<String, String> environment) throws IOException, InterruptedException {
        return Tidemark.start(options.server(options.fsyncs().get(0), environment));
    }

    private Table measure() throws IOException, InterruptedException {
        Ring<byte[]> append = options.payload().appends(STREAM + "/events", 1);
        Ring<byte[]> fill = options.payload().appends(STREAM + "/events", TAILED_EVENTS);
        for (Guard guard : Guard.values()) {
            double unused = requests(guard, new Job("fill", 201, fill), 1, 0);
        }
        Table table = new Table("work", "server", "CPU time", "beside that without");
        rows(table, new Job("append", 201, append));
        rows(table, new Job("tail of 10", 200, new Ring<>(List.of(Http.get(STREAM + "/tail?n=10")))));
        return table;
    }

    /** Requests that are sent in turn, and the status of their answers. */
    private record Job(String title, int status, Ring<byte[]> requests) {}

    private void rows(Table table, Job job) throws IOException, InterruptedException {
        for (Guard guard : Guard.values()) {
            double unused = cpuMicros(guard, job, options.jitSeconds());
        }
        InTurns<Guard, Double> micros = InTurns.measure(
                options.rounds(),
                List.of(Guard.values()),
                guard -> cpuMicros(guard, job, options.times().seconds()));
        for (Guard guard : Guard.values()) {
            InTurns.Ratios ratios = micros.ratios(guard, Guard.NONE, Double::doubleValue);
            table.row(
                    job.title,
                    guard.title,
                    Unit.MICROSECONDS.shown(micros.median(guard, Double::doubleValue)),
                    ratios.shown());
        }
    }

    /** The server's CPU time for each request. */
    private double cpuMicros(Guard guard, Job job, int seconds) throws IOException, InterruptedException {
        long pid = server(guard).pid();
        double before = ProcessFigures.cpuSeconds(pid);
        double count = requests(guard, job, CONNECTIONS, seconds);
        double micros = (ProcessFigures.cpuSeconds(pid) - before) * 1e6 / count;
        System.out.printf(
                Locale.ROOT,
                "    %-10s %-12s %.2f µs of CPU, %,.0f/s%n",
                job.title,
                guard.title,
                micros,
                count / seconds);
        return micros;
    }

    /** Sends requests for that long over each connection, at least one, and gives their number. */
    private long requests(Guard guard, Job job, int connections, int seconds) throws IOException {
        Ring<byte[]> requests = guard == Guard.TOKEN ? job.requests.map(this::withToken) : job.requests;
        long end = System.nanoTime() + seconds * 1_000_000_000L;
        List<CompletableFuture<Long>> sent = new ArrayList<>();
        ExecutorService threads = Executors.newFixedThreadPool(connections);
        try {
            for (int i = 0; i < connections; i++) {
                sent.add(CompletableFuture.supplyAsync(() -> send(server(guard), job.status, requests, end), threads));
            }
            return sent.stream().mapToLong(CompletableFuture::join).sum();
        } catch (CompletionException e) {
            throw new IOException(job.title + " " + guard.title + " failed: " + e.getCause(), e);
        } finally {
            threads.shutdown();
        }
    }

    private static long send(Tidemark server, int status, Ring<byte[]> requests, long end) {
        try (Http http = server.connect()) {
            long count = 0;
            do {
                Http.Answer unused = http.expect(status, requests.next());
                count++;
            } while (System.nanoTime() - end < 0);
            return count;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private byte[] withToken(byte[] request) {
        String text = new String(request, StandardCharsets.UTF_8);
        return Events.bytes(text.replaceFirst("\r\n", "\r\nAuthorization: Bearer " + token + "\r\n"));
    }

    private Tidemark server(Guard guard) {
        return Objects.requireNonNull(servers.get(guard));
    }
}
