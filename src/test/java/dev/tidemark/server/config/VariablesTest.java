package dev.tidemark.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.livelog.redis.RedisAddress;
import dev.tidemark.support.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Settings as people put them into variables, also in the wrong one. */
class VariablesTest {
    private static final List<ConfigurationKey<?>> TAKE_PASSWORDS =
            List.of(ConfigurationKey.REDIS_URL, ConfigurationKey.CLUSTER_SECRET, ConfigurationKey.AUTH_JWT_JWKS);

    @TempDir
    Path dir;

    private static Configuration load(@Nullable Path file, Map<String, String> variables) {
        Map<String, String> all = new HashMap<>(variables);
        all.putIfAbsent("TIDEMARK_INSECURE", "true");
        return ConfigurationLoader.load(file, all, Map.of(), Configuration.Start.NORMAL);
    }

    private static String refusal(String variable, String value) {
        return String.valueOf(assertThrows(
                        ConfigurationException.class, () -> load(null, Map.of(variable, value)), variable)
                .getMessage());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        streams.rules        | { prefix: "runs/", expire_after: 24h }                        | prefix=runs/;expire_after=24h
        streams.rules        | [{prefix: a, expire_after: 1h}, {prefix: b, expire_after: 2h}] | prefix=a;expire_after=1h,prefix=b;expire_after=2h
        streams.rules        | - { prefix: a, expire_after: 1h }                             | prefix=a;expire_after=1h
        adopt.rules          | { source: shop, match: "run:*:events" }                       | source=shop;match=run:*:events
        adopt.sources        | { shop: "redis://:pw@shop" }                                  | shop=redis://:pw@shop
        adopt.sources        | shop: redis://shop                                            | shop=redis://shop
        metrics.streams      | [orders/, "a b"]                                              | orders/,a b
        metrics.streams      | []                                                            | ''
        http.hosts           | [a.example]                                                   | a.example
        http.allowed_origins | ["https://a.example"]                                         | https://a.example
        """)
    void aVariableTakesTheFormOfTheFile(String name, String yaml, String flat) {
        ConfigurationKey<?> key = ConfigurationKey.all().stream()
                .filter(one -> one.name().equals(name))
                .findFirst()
                .orElseThrow();
        assertEquals(
                key.parse(flat), load(null, Map.of(key.environmentName(), yaml)).get(key));
    }

    @Test
    void bracketsThatBelongToAValueStay() {
        Configuration read =
                load(null, Map.of("TIDEMARK_HTTP_HOSTS", "[fd00::1]", "TIDEMARK_METRICS_STREAMS", "{shop}:,[a]/"));
        assertEquals(List.of("[fd00::1]"), read.get(ConfigurationKey.HTTP_HOSTS));
        assertEquals(List.of("{shop}:", "[a]/"), read.get(ConfigurationKey.METRICS_STREAMS));
    }

    @Test
    void aPortInTheWrongVariableIsRefused() {
        assertTrue(refusal("TIDEMARK_PORT", "9000").contains("TIDEMARK_HTTP_PORT"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"\"/srv/a\"", "'/srv/a'", "\"~/a\"\r"})
    void aValueInQuotesIsRefused(String value) {
        for (String name :
                List.of("DATA", "AUTH_TOKENS_FILE", "METRICS_STREAMS", "AUTH_JWT_CLAIM", "ADOPT_SOURCES_A")) {
            assertTrue(refusal("TIDEMARK_" + name, value).contains("quotes"), name);
        }
    }

    @Test
    void aPathWithTheLineEndOfAWindowsFileIsRefused() {
        assertTrue(refusal("TIDEMARK_DATA", "/srv/a\r").contains("blanks"));
    }

    @Test
    void aSourceWithoutANameIsToldItsVariable() {
        assertTrue(
                refusal("TIDEMARK_ADOPT_SOURCES", "redis://:SECRET@127.0.0.1").contains("TIDEMARK_ADOPT_SOURCES_NAME"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "redis://:SECRET@127.0.0.1:6379",
                "https://user:SECRET,SECRET/SECRET@example.org",
                "redis://:SECRETSECRETSECRETSECRETSECRETSECRETSECRETSECRETSECRETSECRET@host",
                "unix:///run/redis?password=SECRET",
                "s3://key:SECRET/SECRET@bucket",
                "s3://bucket?endpoint=https://key:SECRET@host",
                "s3://bucket?secret_access_key=SECRET",
                "default:SECRET@host:6379",
                "tdm_SECRETSECRETSECRETSECRETSECRETSECRETSECRET0",
                "eyJhbGciOiJSECRET.SECRET.SECRET"
            })
    void aSecretInAnyOtherKeyIsRefusedWithoutBeingShown(String value) {
        for (ConfigurationKey<?> key : ConfigurationKey.all()) {
            if (!TAKE_PASSWORDS.contains(key)) {
                String message = refusal(key.environmentName(), value);
                assertFalse(message.contains("SECRET"), message);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "adopt:\n  sources:\n    - redis://:SECRET@host",
                "adopt:\n  sources: { redis://:SECRET@host }",
                "redis: { url:redis://:SECRET@host }",
                "cluster: { secret:SECRET }",
                "cluster:\n  secret: *SECRET",
                "cluster:\n  secret: !SECRET x",
                "cluster:\n  secret: !!SECRET x",
                "redis://:SECRET@host: 1\nredis://:SECRET@host: 2"
            })
    void anErrorInAFileShowsNoSecret(String yaml) throws IOException {
        Path file = Files.writeString(dir.resolve("a.yaml"), yaml);
        String message = String.valueOf(assertThrows(ConfigurationException.class, () -> load(file, Map.of()))
                .getMessage());
        assertFalse(message.contains("SECRET"), message);
    }

    @Test
    void aPasswordWithUnencodedCharactersIsShownNeitherInAnErrorNorInTheAddress() {
        Random random = new Random(Seed.value());
        List<String> parts = List.of("SECRET", "123", "/", "?", "#", "@", ":", ",", "=", "&", "%", " ", "[");
        List<String> forms =
                List.of("redis://:%s@h", "redis://u:%s@h", "redis+sentinel://u:%s@h/main", "unix:///s?password=%s");
        for (int i = 0; i < 2_000; i++) {
            StringBuilder password = new StringBuilder();
            random.ints(4, 0, parts.size()).forEach(part -> password.append(parts.get(part)));
            String url = forms.get(i % forms.size()).formatted(password);
            String shown;
            try {
                shown = RedisAddress.parse(ConfigurationKey.REDIS_URL.parse(url))
                        .toString();
            } catch (IllegalArgumentException e) {
                shown = String.valueOf(e.getMessage());
            }
            assertFalse(shown.toUpperCase(Locale.ROOT).contains("SECRET"), url + ": " + shown);
        }
    }

    @ParameterizedTest
    @CsvSource({"True,true", "TRUE,true", "False,false", "FALSE,false"})
    void aFlagMayHaveCapitals(String text, boolean value) {
        assertEquals(value, load(null, Map.of("TIDEMARK_RESP_WRITE", text)).get(ConfigurationKey.RESP_WRITE));
    }
}
