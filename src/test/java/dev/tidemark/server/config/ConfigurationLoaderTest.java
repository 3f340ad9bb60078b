package dev.tidemark.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.Limits;
import dev.tidemark.event.settings.StreamSettings;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ConfigurationLoaderTest {
    @TempDir
    Path dir;

    private static Configuration load(Map<String, String> environment, Map<ConfigurationKey<?>, String> flags) {
        return ConfigurationLoader.load(null, environment, flags, Configuration.Start.NORMAL);
    }

    private Configuration loadYaml(String... lines) {
        return ConfigurationLoader.load(yaml(lines), Map.of(), Map.of(), Configuration.Start.NORMAL);
    }

    private Path yaml(String... lines) {
        try {
            return Files.write(dir.resolve("t.yaml"), List.of(lines));
        } catch (IOException e) {
            throw new java.io.UncheckedIOException(e);
        }
    }

    private String refusal(String... lines) {
        ConfigurationException refused = assertThrows(ConfigurationException.class, () -> loadYaml(lines));
        String message = String.valueOf(refused.getMessage());
        assertFalse(message.contains("\n"), message);
        return message;
    }

    @Test
    void aRuleThatAnEarlierOneHidesIsNamed() {
        assertEquals(List.of(), hiddenRules());
        assertEquals(List.of(), hiddenRules("runs/long/", "runs/", "run-", ""));
        assertEquals(
                List.of(
                        "streams.rules: the rule for 'runs/long/' has no effect, because the earlier one for 'runs/' matches"
                                + " first; put the longer prefix first",
                        "streams.rules: the rule for 'jobs/' has no effect, because the earlier one for 'jobs/' matches"
                                + " first; keep one of the two"),
                hiddenRules("runs/", "jobs/", "runs/long/", "jobs/"));
        assertEquals(2, hiddenRules("", "a", "ab").size());
    }

    private List<String> hiddenRules(String... prefixes) {
        List<String> rules = Stream.of(prefixes)
                .map(prefix -> "{ prefix: \"" + prefix + "\", expire_after: 1h }")
                .toList();
        return loadYaml("streams:", "  rules: " + rules).hiddenRules();
    }

    @Test
    void theDefaultsAreThoseOfTheContract() {
        Configuration configuration = load(Map.of(), Map.of());
        assertEquals(Path.of("./data"), configuration.get(ConfigurationKey.DATA));
        assertEquals("127.0.0.1", configuration.get(ConfigurationKey.HTTP_HOST));
        assertEquals(8440, configuration.get(ConfigurationKey.HTTP_PORT));
        assertEquals("none", configuration.get(ConfigurationKey.REDIS_URL));
        assertEquals("tidemark", configuration.get(ConfigurationKey.REDIS_PREFIX));
        assertEquals("always", configuration.get(ConfigurationKey.REDIS_FSYNC));
        assertEquals(1L << 30, configuration.get(ConfigurationKey.REDIS_MAXMEMORY));
        assertEquals(80, configuration.get(ConfigurationKey.REDIS_MEMORY_HIGH));
        int byHeap = (int) Math.min(1 << 20, Runtime.getRuntime().maxMemory() >> 10);
        assertEquals(new Limits(1 << 20, 16 << 20, 10_000, 16 << 20, byHeap), configuration.limits());
        assertEquals(StreamSettings.DEFAULT, configuration.streamDefaults());
        assertEquals(Runtime.getRuntime().maxMemory() / 100 * 25, configuration.get(ConfigurationKey.MEMORY_MAX));
        assertEquals(5_000, configuration.get(ConfigurationKey.TAIL_TIMEOUT));
        assertEquals(64L << 20, configuration.get(ConfigurationKey.ACCEPTANCE_MAX_BYTES));
        assertEquals(10_000, configuration.get(ConfigurationKey.FOLD_MAX_LAG));
        assertEquals(1 << 20, configuration.get(ConfigurationKey.SUBSCRIBER_BUFFER));
        assertEquals(30_000, configuration.get(ConfigurationKey.SHUTDOWN_TIMEOUT));
        assertTrue(configuration.get(ConfigurationKey.STREAMS_AUTO_CREATE));
    }

    @Test
    void flagsOverrideVariablesAndVariablesOverrideTheFileAndTheFileOverridesDefaults() {
        Path file = yaml("http:", "  port: 1111", "redis:", "  prefix: of-file", "  fsync: no", "tail_timeout: 2s");
        Configuration configuration = ConfigurationLoader.load(
                file,
                Map.of("TIDEMARK_HTTP_PORT", "2222", "TIDEMARK_REDIS_PREFIX", "of-variable", "HOME", "/"),
                Map.of(ConfigurationKey.HTTP_PORT, "3333"),
                Configuration.Start.NORMAL);
        assertEquals(3333, configuration.get(ConfigurationKey.HTTP_PORT));
        assertEquals("of-variable", configuration.get(ConfigurationKey.REDIS_PREFIX));
        assertEquals("no", configuration.get(ConfigurationKey.REDIS_FSYNC));
        assertEquals(2_000, configuration.get(ConfigurationKey.TAIL_TIMEOUT));
        assertEquals(30_000, configuration.get(ConfigurationKey.SHUTDOWN_TIMEOUT));
    }

    @Test
    void everyKeyHasItsOwnEnvironmentVariable() {
        Set<String> names = new HashSet<>();
        ConfigurationKey.all().forEach(key -> assertTrue(names.add(key.environmentName()), key.name()));
        assertTrue(names.contains("TIDEMARK_STREAMS_DEFAULTS_LIVE_MAX_AGE"));
    }

    @Test
    void aDottedNameMeansTheSameAsNesting() {
        assertEquals(7, loadYaml("http.port: 7").get(ConfigurationKey.HTTP_PORT));
    }

    @Test
    void settingsOfStreamsAreReadLikeThoseOfOneStream() {
        StreamSettings defaults = loadYaml(
                        "streams:",
                        "  defaults:",
                        "    live_max_events: 1000",
                        "    live_max_bytes: 64MiB",
                        "    roll: hourly")
                .streamDefaults();
        assertEquals(1000, defaults.liveMaxEvents());
        assertEquals(64 << 20, defaults.liveMaxBytes());
        assertEquals(StreamSettings.Roll.HOURLY, defaults.roll());
    }

    @Test
    void sourcesHaveNamesAndRulesNameASource() {
        Configuration configuration = loadYaml(
                "adopt:",
                "  sources: { shop: 'redis://u:p@10.0.0.5:6379/2', ha: 'redis+sentinel://u:p@a:1,b,c:3/main' }",
                "  rules: [{ source: shop, match: 'run:*:events' }, { match: 'a*' }]");
        assertEquals(
                List.of("shop=redis://u:p@10.0.0.5:6379/2", "ha=redis+sentinel://u:p@a:1,b,c:3/main"),
                configuration.get(ConfigurationKey.ADOPT_SOURCES));
        assertEquals(
                List.of("source=shop;match=run:*:events", "match=a*"), configuration.get(ConfigurationKey.ADOPT_RULES));
    }

    @Test
    void listsCanBeListsOrWordsWithCommas() {
        List<String> hosts = List.of("a.example", "b.example");
        assertEquals(
                hosts,
                loadYaml("insecure: true", "http:", "  hosts: [a.example, b.example]")
                        .get(ConfigurationKey.HTTP_HOSTS));
        assertEquals(
                hosts,
                load(Map.of("TIDEMARK_HTTP_HOSTS", "a.example, b.example", "TIDEMARK_INSECURE", "true"), Map.of())
                        .get(ConfigurationKey.HTTP_HOSTS));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        redis.fsync: sometimes        | redis.fsync: 'sometimes' isn't one of always, everysec, no
        http.port: 65536              | http.port: '65536' is out of range; allowed is a whole number from 0 to 65535
        http.port: 84e1               | http.port: '84e1' isn't a whole number
        http.port: -1                 | http.port: '-1' isn't a whole number
        tail_timeout: 5               | tail_timeout: '5' isn't a duration
        tail_timeout: 5 s             | tail_timeout: '5 s' isn't a duration
        tail_timeout: 2m              | tail_timeout: '2m' is out of range; allowed is 10ms to 1m
        redis.maxmemory: 1GB          | redis.maxmemory: '1GB' isn't a size
        redis.memory_high: 80         | redis.memory_high: '80' isn't a percentage
        redis.memory_high: 100%       | redis.memory_high: '100%' is out of range; allowed is 10% to 99%
        memory.max: 91%               | memory.max: '91%' is out of range
        insecure: yes                 | insecure: 'yes' isn't one of true, false
        redis.prefix: a{b             | redis.prefix: 'a{b' isn't allowed
        http.allowed_origins: [a.org] | http.allowed_origins: 'a.org' isn't allowed
        keepers: 0                    | keepers: '0' is out of range; allowed is auto, or a whole number from 1 to 64
        keepers:                      | keepers: '' isn't a whole number
        data: ''                      | data: '' isn't a path
        streams.defaults.late: drop   | streams.defaults.late: 'drop' isn't one of rescue, refuse
        adopt.sources: [a=redis+cluster://h] | adopt.sources: source a is a Redis Cluster, whose streams can't be adopted
        streams.defaults.roll: 1h     | streams.defaults.roll: '1h' isn't one of daily, hourly
        """)
    void aWrongValueIsRefusedWithItsKeyAndWhatIsAllowed(String line, String message) {
        String refusal = refusal(line);
        assertTrue(refusal.startsWith(message), refusal);
        assertTrue(refusal.endsWith("t.yaml)"), refusal);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        redis.fsyncc: always   | redis.fsyncc: is an unknown key; allowed are redis.allow_eviction, redis.allow_volatile,
        prt: 1                 | prt: is an unknown key; allowed are acceptance_max_bytes, adopt, archive, auth, cluster, data, erase_within, fold_max_lag, http, insecure,
        http: 8440             | http: is a section and has no value of its own; allowed are http.allowed_origins,
        http.port.number: 1    | http.port.number: is an unknown key; allowed are http.allowed_origins,
        streams.defaults.x: 1  | streams.defaults.x: is an unknown key; allowed are streams.defaults.acceptance_window,
        Data: x                | Data: is an unknown key
        <<: x                  | <<: is an unknown key
        """)
    void anUnknownKeyIsRefusedWithTheKeysThatAreAllowedThere(String line, String message) {
        String refusal = refusal(line);
        assertTrue(refusal.startsWith(message), refusal);
    }

    @Test
    void anUnknownVariableIsRefused() {
        ConfigurationException refused =
                assertThrows(ConfigurationException.class, () -> load(Map.of("TIDEMARK_REDIS_PREFX", "x"), Map.of()));
        assertTrue(String.valueOf(refused.getMessage()).startsWith("TIDEMARK_REDIS_PREFX: "), refused.getMessage());
    }

    @Test
    void variablesOfContainerPlatformsAndOfTheClientAreNotTakenForKeys() {
        Map<String, String> environment = Map.of(
                "TIDEMARK_SERVICE_HOST", "10.0.0.1",
                "TIDEMARK_SERVICE_PORT_HTTP", "8440",
                "TIDEMARK_PORT", "tcp://10.0.0.1:8440",
                "TIDEMARK_PORT_8440_TCP_ADDR", "10.0.0.1",
                "TIDEMARK_URL", "http://x",
                "TIDEMARK_TOKEN", "secret");
        assertEquals(8440, load(environment, Map.of()).get(ConfigurationKey.HTTP_PORT));
    }

    @ParameterizedTest
    @CsvSource({"REDIS", "HEADLESS", "HTTP", "RESP", "EU_1"})
    void variablesOfAnyKubernetesServiceArePassedOver(String service) {
        String prefix = "TIDEMARK_" + service;
        Map<String, String> environment = Map.of(
                prefix + "_SERVICE_HOST",
                "10.0.0.1",
                prefix + "_SERVICE_PORT",
                "80",
                prefix + "_SERVICE_PORT_WEB",
                "80",
                prefix + "_PORT",
                "tcp://10.0.0.1:80",
                prefix + "_PORT_80_TCP",
                "tcp://10.0.0.1:80",
                prefix + "_PORT_80_TCP_PORT",
                "80");
        assertEquals(8440, load(environment, Map.of()).get(ConfigurationKey.HTTP_PORT));
        assertThrows(ConfigurationException.class, () -> load(Map.of(prefix + "X_PORT", "80"), Map.of()));
    }

    @Test
    void aKeyThatIsThereTwiceIsRefused() {
        assertTrue(refusal("keepers: 1", "keepers: 2").contains("duplicate key"), "in one map");
        assertTrue(refusal("http.port: 1", "http:", "  port: 2").contains("http.port is there twice"), "in two forms");
    }

    @Test
    void filesThatAreNoYamlOfKeysAreRefusedInOneLine() throws IOException {
        assertTrue(refusal("keepers: [1").contains(" line "), refusal("keepers: [1"));
        assertTrue(refusal("just text").contains("holds no keys"), refusal("just text"));
        assertTrue(refusal("http:", "  hosts: [[a]]").contains("http.hosts isn't a plain value"), "nested list");
        assertTrue(refusal("a: &x", "  b: *x").contains("nested too deeply"), "a map in itself");
        assertTrue(refusal("a: !!java.io.File [x]").contains("t.yaml: "), "a tag of a class");
        Path latin1 = Files.write(dir.resolve("l.yaml"), "data: \u00e9".getBytes(StandardCharsets.ISO_8859_1));
        Path absent = dir.resolve("absent.yaml");
        for (Path file : List.of(latin1, absent, dir)) {
            ConfigurationException refused = assertThrows(
                    ConfigurationException.class,
                    () -> ConfigurationLoader.load(file, Map.of(), Map.of(), Configuration.Start.NORMAL));
            assertTrue(String.valueOf(refused.getMessage()).startsWith(file + ": "), refused.getMessage());
        }
    }

    @Test
    void emptyFilesAndEmptySectionsSetNothing() {
        Configuration defaults = load(Map.of(), Map.of());
        assertEquals(defaults, loadYaml());
        assertEquals(defaults, loadYaml("# nothing"));
        assertEquals(defaults, loadYaml("http:", "redis:", "  # url: x", "streams:", "  defaults:"));
    }

    @Test
    void valuesThatContradictEachOtherAreRefusedWithTheirKeys() {
        assertTrue(refusal("streams.defaults.live_max_age: 500ms")
                .startsWith("streams.defaults.live_max_age is 500ms; it can't be below chunk_duration"));
        assertTrue(
                refusal("streams.defaults.archive_max_age: 30m").startsWith("streams.defaults.archive_max_age is 30m"));
        assertTrue(refusal("memory.max: 100GiB").contains("1% to 75% of the JVM's greatest heap"));
        assertTrue(refusal("memory.max: 80%").startsWith("memory.max: '80%' is out of range"));
        assertTrue(refusal("limits.event_bytes: 16MiB").startsWith("limits.event_bytes is 16777216"));
        assertTrue(refusal("limits.body_bytes: 512KiB").startsWith("limits.body_bytes is 524288"));
        assertTrue(refusal("page_max_bytes: 1MiB").startsWith("page_max_bytes is 1048576"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"0.0.0.0", "::", "192.0.2.1", "example.org", "127.0.0.1.example.org"})
    void anOpenPortBeyondLoopbackNeedsAWord(String host) {
        String refusal = refusal("http.host: '" + host + "'");
        assertTrue(refusal.startsWith("http.host: '" + host + "' isn't a loopback address"), refusal);
        assertTrue(
                loadYaml("http.host: '" + host + "'", "insecure: true").get(ConfigurationKey.INSECURE),
                "refused although insecure is set");
    }

    @ParameterizedTest
    @ValueSource(strings = {"127.0.0.1", "127.8.9.1", "::1", "localhost"})
    void loopbackNeedsNone(String host) {
        assertEquals(host, loadYaml("http.host: '" + host + "'").get(ConfigurationKey.HTTP_HOST));
    }

    @Test
    void aFileThatWouldExhaustTheHeapIsRefusedInOneLine() {
        assertTrue(refusal("#".repeat(4 << 20)).endsWith("is too large; allowed are 3 MiB"));
        StringBuilder levels = new StringBuilder("l0: &l0 {");
        IntStream.range(0, 2_000).forEach(key -> levels.append("k" + key + ": v, "));
        for (int level = 1; level <= 7; level++) {
            levels.append("}\nl" + level + ": &l" + level + " {");
            for (int alias = 0; alias < 7; alias++) {
                levels.append("a" + alias + ": *l" + (level - 1) + ", ");
            }
        }
        assertTrue(refusal(levels + "}").endsWith("spelled out; allowed are 3 MiB"));
        assertTrue(refusal("a: &a " + "x".repeat(100_000), "b: [" + "*a, ".repeat(100_000) + "]")
                .contains("spelled out"));
        assertTrue(refusal("? [a]", ": b").contains("key that isn't plain text"));
    }

    @ParameterizedTest
    @CsvSource({"none, 120", "600, 50", "5, 1", "100000, 120"})
    void aShardGetsItsShareOfTheUploadsOfTheCluster(String ofCluster, int share) {
        Configuration node = loadYaml(
                "redis.url: redis://127.0.0.1",
                "tier.url: file:///tier",
                "cluster: {name: c, secret: " + "s".repeat(32) + ", uploads_per_minute: " + ofCluster + "}");
        assertEquals(share, new ShardSettings(node).ofNode(3, 1).tier().uploadsPerMinute());
    }

    @ParameterizedTest
    @CsvSource({"issuer: i, audience", "audience: a, issuer", "leeway: 1s, issuer"})
    void aKeySetByUrlNeedsIssuerAndAudience(String given, String missing) {
        String refusal = refusal("auth.jwt: {jwks: 'https://login.example/certs', " + given + "}");
        assertTrue(refusal.startsWith("auth.jwt." + missing + ": is needed with a URL"), refusal);
    }

    @ParameterizedTest
    @ValueSource(strings = {"events.example", "events.example:443", "10.0.0.1:80", "[2001:db8::1]:80", "localhost.org"})
    void aPublicNameNeedsTokensOrInsecure(String name) {
        String hosts = "http.hosts: ['LOCALHOST:80', '[::1]:80', '127.0.0.1', '" + name + "']";
        assertTrue(refusal(hosts).matches("http.hosts: '.*' isn't a loopback address and there is no auth.*"));
        for (String remedy : List.of("insecure: true", "auth.tokens_file: tokens.yaml", "auth.jwt.key: key.pem")) {
            assertTrue(loadYaml(hosts, remedy).get(ConfigurationKey.HTTP_HOSTS).contains(name));
        }
        assertEquals(
                3,
                loadYaml(hosts.replace(", '" + name + "'", ""))
                        .get(ConfigurationKey.HTTP_HOSTS)
                        .size());
    }

    @Test
    void aKeySetIsAFileOrAUrl() {
        assertEquals(
                URI.create("https://login.example/certs"),
                loadYaml("auth.jwt: {jwks: 'https://login.example/certs', issuer: any, audience: us}")
                        .jwtKeys());
        assertEquals(
                Path.of("keys.json").toUri(),
                loadYaml("auth.jwt.jwks: keys.json").jwtKeys());
        assertFalse(
                refusal("auth.jwt.jwks: https://u:hunter2@login.example/certs").contains("hunter2"));
    }

    @Test
    void theAddressOfRedisIsNeverShown() {
        String secret = "hunter2";
        assertTrue(refusal("redis.replicas: 1").contains("redis.url"));
        assertFalse(refusal("redis.url: 'http://:" + secret + "@h'").contains(secret));
        Configuration configuration = loadYaml("redis.url: 'rediss://:" + secret + "@h:6379/1'");
        assertEquals("rediss://:" + secret + "@h:6379/1", configuration.get(ConfigurationKey.REDIS_URL));
        assertFalse(configuration.toString().contains(secret));
    }

    @Test
    void aLimitOfEventsThatIsSetAlsoHoldsForArrays() {
        Map<String, String> set = Map.of("TIDEMARK_LIMITS_BATCH_EVENTS", "10000");
        assertEquals(
                10_000,
                ConfigurationLoader.load(null, set, Map.of(), Configuration.Start.NORMAL)
                        .limits()
                        .arrayValuesMax());
    }

    @Test
    void aRuleThatContradictsTheDefaultsIsRefused() {
        assertEquals(
                "streams.rules: in the rule for 'a/', archive_max_age is 30m; it can't be below live_max_age = 1h",
                refusal("streams:", "  rules: [{ prefix: a/, archive_max_age: 30m }]"));
        Configuration fitting = loadYaml(
                "streams:",
                "  defaults: { stripes: 2, live_max_age: 5m }",
                "  rules: [{ prefix: a/, archive_max_age: 30m, finish_after_idle: 5m }]");
        assertEquals(1, fitting.get(ConfigurationKey.STREAMS_RULES).size());
    }
}
