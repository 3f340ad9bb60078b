package dev.tidemark.loadtest.compare.clients;

import dev.tidemark.loadtest.compare.clients.ClientProgram.Figure;
import dev.tidemark.loadtest.compare.clients.ClientProgram.Load;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.InTurns;
import dev.tidemark.loadtest.compare.measure.Times;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.system.RedisServer;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import javax.tools.ToolProvider;

/** Ordinary calls through our clients, beside those of an older build and those of Redis. Each client calls the server of its build. */
public final class ClientsRun {
    private static final List<String> LANGUAGES = List.of("java", "js", "python");
    private static final int FIRST_SECONDS = 10;
    private static final Load APPEND = new Load("append", 1, "one", 1);
    private static final Load SEND = new Load("send", 1, "one", 1);
    private static final String KEYED = "keyed-";
    private static final Load KEYED_SEND = new Load(KEYED + "send", 1, "keyed", 1);
    private static final Load WORK = new Load("work", 16, "jobs", 1);
    private static final Load TAIL = new Load("tail", 1, "one", 1);
    private static final Load TAKE = new Load("take", 1, "jobs", 1);
    private static final List<Row> ROWS = List.of(
            new Row("java-one", "Java, one caller", APPEND),
            new Row("java-tail", "Java, one caller, tail of 10", TAIL),
            new Row("java-worker", "Java, one worker", TAKE),
            new Row("java-callers", "Java, 64 threads, one producer", new Load("append", 64, "one", 1)),
            new Row("java-streams", "Java, 64 threads, 1,000 streams", new Load("append", 64, "many", 1_000)),
            new Row("java-send", "Java, one thread with `send`", SEND),
            new Row(
                    "java-first",
                    "Java, 64 threads, 1,000 streams, first ten seconds",
                    new Load("append", 64, "many", 1_000)),
            new Row("java-keys", "Java, one thread with `send` and keys", KEYED_SEND),
            new Row("java-workers", "Java, 16 handlers of 50 ms", WORK),
            new Row("js-one", "JavaScript, one caller", APPEND),
            new Row("js-tail", "JavaScript, one caller, tail of 10", TAIL),
            new Row("js-worker", "JavaScript, one worker", TAKE),
            new Row("js-callers", "JavaScript, 200 callers, one stream", new Load("append", 200, "one", 1)),
            new Row("js-streams", "JavaScript, 200 callers, 1,000 streams", new Load("append", 200, "many", 1_000)),
            new Row(
                    "js-first",
                    "JavaScript, 200 callers, 1,000 streams, first ten seconds",
                    new Load("append", 200, "many", 1_000)),
            new Row("js-keys", "JavaScript, 200 callers with keys", new Load(KEYED + "append", 200, "keyed", 1)),
            new Row("js-workers", "JavaScript, 16 handlers of 50 ms", WORK),
            new Row("python-one", "Python, one caller", APPEND),
            new Row("python-tail", "Python, one caller, tail of 10", TAIL),
            new Row("python-streams", "Python, 200 tasks, 1,000 streams", new Load("append", 200, "many", 1_000)),
            new Row("python-send", "Python, one thread with `send`", SEND),
            new Row(
                    "python-first",
                    "Python, 200 tasks, 1,000 streams, first ten seconds",
                    new Load("append", 200, "many", 1_000)),
            new Row("python-keys", "Python, one thread with `send` and keys", KEYED_SEND),
            new Row("python-workers", "Python, 16 handlers of 50 ms", WORK));

    /** The words of {@code --rows}. */
    public static final List<String> CHOICES =
            Stream.concat(LANGUAGES.stream(), ROWS.stream().map(Row::name)).toList();

    private enum Library {
        OURS,
        OLDER,
        REDIS
    }

    private record Row(String name, String title, Load load) {
        /** True if each turn starts a new program. */
        boolean isFirst() {
            return name.endsWith("-first");
        }
    }

    private record Caller(String title, Library library, Load load) {}

    private final CompareOptions options;
    private final Map<Library, Integer> ports;
    private final Map<Library, ClientProgram> programs = new EnumMap<>(Library.class);
    private final Set<String> versions = new LinkedHashSet<>();
    private final Table table =
            new Table("code", "calls/s", "client's CPU, µs a call", "beside", "its calls/s", "its CPU", "ratio");

    private ClientsRun(CompareOptions options, Map<Library, Integer> ports) {
        this.options = options;
        this.ports = ports;
    }

    public static String run(CompareOptions options) throws IOException, InterruptedException {
        Map<String, String> trim = Map.of("TIDEMARK_STREAMS_DEFAULTS_LIVE_MAX_EVENTS", "1000");
        try (Tidemark tidemark = Tidemark.start(options.server().with(trim));
                Tidemark older = options.hasOld()
                        ? Tidemark.start(options.build(options.old()).with(trim))
                        : null;
                RedisServer redis = RedisServer.start(
                        options.jar(), options.data(), options.fsyncs().get(0))) {
            Map<Library, Integer> ports = new EnumMap<>(Map.of(Library.REDIS, redis.port()));
            ports.put(Library.OURS, warmed(tidemark, options));
            if (older != null) {
                ports.put(Library.OLDER, warmed(older, options));
            }
            ClientsRun run = new ClientsRun(options, ports);
            for (String language : LANGUAGES) {
                run.measure(language);
            }
            return String.join(", ", run.versions)
                    + ". Figures are medians, with the lowest and highest ratio in brackets.\n\n" + run.table;
        }
    }

    /** Returns the port. One caller would take minutes to get the server compiled. */
    private static int warmed(Tidemark server, CompareOptions options) throws IOException, InterruptedException {
        double warm = new ProtocolLoads(server.port(), options.payload())
                .appends("/v1/streams/jobs0/events", 201, new Times(0, 3 * options.jitSeconds()));
        System.out.println("the server is warm, at " + Unit.EVENTS.number(warm) + " requests a second");
        return server.port();
    }

    private void measure(String language) throws IOException, InterruptedException {
        List<String> wanted = options.rows();
        try {
            for (Row row : ROWS) {
                if (row.name().startsWith(language)
                        && ((wanted.contains(language) && !row.isFirst()) || wanted.contains(row.name()))) {
                    measure(language, row);
                }
            }
        } finally {
            programs.values().forEach(ClientProgram::close);
            programs.clear();
        }
    }

    private void measure(String language, Row row) throws IOException, InterruptedException {
        Caller ours = new Caller("", Library.OURS, row.load());
        List<Caller> callers = new ArrayList<>(List.of(ours));
        callers.addAll(beside(language, row.load()));
        for (Caller caller : callers) {
            // Our servers compile during the first calls, and need longest for new streams.
            boolean compiles = caller.library() != Library.REDIS && !row.load().equals(WORK);
            int seconds = compiles
                    ? options.jitSeconds() * (row.load().streams() > 1 ? 3 : 1)
                    : options.times().warmUpSeconds();
            Figure unused = program(language, caller.library()).run(caller.load(), seconds);
        }
        callers.add(new Caller("the same again (control)", Library.OURS, row.load()));
        // A turn of workers includes their start and end, so they get fewer and longer turns.
        int rounds = row.load().equals(WORK) ? 1 : options.rounds();
        int seconds = options.times().seconds() * options.rounds() / rounds;
        InTurns<Caller, Figure> turns = InTurns.measure(
                rounds,
                callers,
                caller -> row.isFirst()
                        ? firstSeconds(language, caller)
                        : program(language, caller.library()).run(caller.load(), seconds));
        for (Caller other : callers.subList(1, callers.size())) {
            String[] cells = {
                row.title(),
                Unit.EVENTS.number(turns.median(ours, Figure::callsPerSecond)),
                Unit.EVENTS.number(turns.median(ours, Figure::cpuMicrosPerCall)),
                other.title(),
                Unit.EVENTS.number(turns.median(other, Figure::callsPerSecond)),
                Unit.EVENTS.number(turns.median(other, Figure::cpuMicrosPerCall)),
                turns.ratios(ours, other, Figure::callsPerSecond).shown()
            };
            table.row(cells);
            System.out.println(String.join(" | ", cells));
        }
    }

    private Figure firstSeconds(String language, Caller caller) throws IOException {
        try (ClientProgram program = new ClientProgram(command(language, caller.library()))) {
            return program.run(caller.load(), FIRST_SECONDS);
        }
    }

    private List<Caller> beside(String language, Load load) {
        if (load.equals(WORK)) {
            return List.of(new Caller("one handler", Library.OURS, new Load(WORK.job(), 1, WORK.prefix(), 1)));
        }
        if (load.job().startsWith(KEYED)) {
            Load plain = new Load(load.job().substring(KEYED.length()), load.callers(), "one", load.streams());
            return List.of(new Caller("the same without keys", Library.OURS, plain));
        }
        if (load.equals(SEND)) {
            return List.of(
                    new Caller("a loop of `XADD`", Library.REDIS, APPEND),
                    new Caller("pipelines of 500", Library.REDIS, SEND));
        }
        List<Caller> others = new ArrayList<>();
        // A jar has no Python client.
        if (options.hasOld() && (!language.equals("python") || isInCheckout(options.old()))) {
            others.add(new Caller("the older build", Library.OLDER, load));
        }
        if (!load.equals(TAKE)) {
            others.add(new Caller("Redis's client", Library.REDIS, load));
        }
        return others;
    }

    private ClientProgram program(String language, Library library) throws IOException {
        ClientProgram program = programs.get(library);
        if (program == null) {
            program = new ClientProgram(command(language, library));
            programs.put(library, program);
            versions.add(program.version());
            int seconds = language.equals("python") || library == Library.REDIS ? 1 : options.jitSeconds();
            // This also fills the stream for tails, which a program's first second may not do.
            for (double calls = 0; calls < 10; ) {
                calls += seconds * program.run(APPEND, seconds).callsPerSecond();
            }
        }
        return program;
    }

    private List<String> command(String language, Library library) throws IOException {
        Path jar = library == Library.OLDER ? options.old() : options.jar();
        List<String> command = new ArrayList<>(
                switch (language) {
                    case "java" -> List.of("java", "-Xmx1g", "-cp", compiled() + ":" + classPath(jar), "Calls");
                    case "js" -> List.of("node", "loadtest/clients/calls.mjs");
                    default ->
                        List.of(System.getenv().getOrDefault("PYTHON", "python3"), "-B", "loadtest/clients/calls.py");
                });
        command.add(library == Library.REDIS ? "redis" : sourcesOf(jar).toString());
        command.add(String.valueOf(ports.get(library)));
        command.add(options.samples()
                .resolve(options.payloadNames().get(0) + ".ndjson")
                .toString());
        return command;
    }

    private Path compiled() throws IOException {
        Path classes = options.build().resolve("clients");
        String[] arguments = {
            "-proc:none", "-cp", classPath(options.jar()), "-d", classes.toString(), "loadtest/clients/Calls.java"
        };
        if (programs.isEmpty() && ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments) != 0) {
            throw new IOException("the Java client of " + options.jar() + " doesn't fit");
        }
        return classes;
    }

    private static String classPath(Path jar) throws IOException {
        try (Stream<Path> libraries = Files.list(Path.of("target/redis-clients"))) {
            return String.join(
                    ":",
                    Stream.concat(Stream.of(jar), libraries).map(Path::toString).toList());
        }
    }

    private static boolean isInCheckout(Path jar) {
        return Files.isDirectory(jar.resolve("../../src/main/python").normalize());
    }

    /** The jar's checkout, or else a folder like that with the jar's JavaScript. */
    private Path sourcesOf(Path jar) throws IOException {
        if (isInCheckout(jar)) {
            return jar.resolve("../..").normalize();
        }
        Path sources = options.build().resolve("clients/sources-of-" + jar.getFileName());
        try (FileSystem packed = FileSystems.newFileSystem(jar);
                Stream<Path> files = Files.walk(packed.getPath("web"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                Path copy = sources.resolve("src/main/resources/" + file);
                Files.createDirectories(copy.getParent());
                Files.copy(file, copy, StandardCopyOption.REPLACE_EXISTING);
            }
        }
        return sources.toAbsolutePath();
    }
}
