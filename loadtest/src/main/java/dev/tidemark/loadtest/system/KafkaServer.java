package dev.tidemark.loadtest.system;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** One Kafka node, broker and controller (KRaft), in a JVM of its own. Any thread. */
public final class KafkaServer implements AutoCloseable {
    private static final String HEAP = "-Xmx1g";
    private static final Pattern JAR = Pattern.compile("kafka-clients-([0-9.]+)\\.jar");

    private final ServerProcess process;
    private final String classPath;
    private final int port;

    private KafkaServer(ServerProcess process, String classPath, int port) {
        this.process = process;
        this.classPath = classPath;
        this.port = port;
    }

    /**
     * The missing program and how to install it; empty if nothing is missing.
     *
     * @param classPathFile holds the class path of Kafka's server
     */
    public static String missing(Path classPathFile) {
        return Files.isRegularFile(classPathFile)
                ? ""
                : classPathFile + " isn't there (loadtest/compare makes it from loadtest/kafka/pom.xml)";
    }

    /**
     * Makes its directory, starts it and waits until it takes requests.
     *
     * @param classPathFile holds the class path of Kafka's server
     * @param parent directory in which its data directory is made
     * @param forced true if each batch is forced to disk before it is acknowledged
     */
    public static KafkaServer start(Path classPathFile, Path parent, boolean forced)
            throws IOException, InterruptedException {
        String classPath = Files.readString(classPathFile).trim();
        Path directory = ServerProcess.newDirectory(parent, "kafka");
        int port = ServerProcess.freePort();
        Path settings = directory.resolve("server.properties");
        Path logging = directory.resolve("log4j2.properties");
        Path written = Files.write(settings, settings(directory, port, ServerProcess.freePort(), forced));
        Path writtenToo = Files.write(
                logging,
                List.of(
                        "rootLogger.level = warn",
                        "rootLogger.appenderRefs = stdout",
                        "rootLogger.appenderRef.stdout.ref = stdout",
                        "appender.stdout.type = Console",
                        "appender.stdout.name = stdout"));
        String unused = Programs.output(java(
                classPath,
                "kafka.tools.StorageTool",
                "format",
                "--standalone",
                "-t",
                "dGlkZW1hcmstY29tcGFyZQ",
                "-c",
                written.toString()));
        List<String> command = new ArrayList<>(java(classPath, "kafka.Kafka", settings.toString()));
        command.add(1, "-Dlog4j2.configurationFile=" + writtenToo);
        ServerProcess process =
                ServerProcess.start("Kafka", directory, command, Map.of(), () -> ServerProcess.listens(port));
        return new KafkaServer(process, classPath, port);
    }

    private static List<String> settings(Path directory, int port, int controllerPort, boolean forced) {
        return List.of(
                "process.roles=broker,controller",
                "node.id=1",
                "listeners=PLAINTEXT://127.0.0.1:" + port + ",CONTROLLER://127.0.0.1:" + controllerPort,
                "advertised.listeners=PLAINTEXT://127.0.0.1:" + port + ",CONTROLLER://127.0.0.1:" + controllerPort,
                "controller.listener.names=CONTROLLER",
                "controller.quorum.bootstrap.servers=127.0.0.1:" + controllerPort,
                "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
                "log.flush.interval.messages=" + (forced ? 1 : Long.MAX_VALUE),
                "log.dirs=" + directory.resolve("logs"),
                "num.partitions=1",
                "auto.create.topics.enable=true",
                "offsets.topic.replication.factor=1",
                "transaction.state.log.replication.factor=1",
                "transaction.state.log.min.isr=1");
    }

    private static List<String> java(String classPath, String main, String... arguments) {
        List<String> command = new ArrayList<>(List.of(Tidemark.javaExecutable(), HEAP, "-cp", classPath, main));
        command.addAll(List.of(arguments));
        return command;
    }

    public long pid() {
        return process.pid();
    }

    public int port() {
        return port;
    }

    /** The directory of the topics. */
    public Path logs() {
        return process.directory().resolve("logs");
    }

    public String version() {
        Matcher matcher = JAR.matcher(classPath);
        return matcher.find() ? matcher.group(1) : "of unknown version";
    }

    /** The last lines of what it printed. */
    public String logEnd() throws IOException {
        return process.logEnd();
    }

    @Override
    public void close() {
        process.close();
    }
}
