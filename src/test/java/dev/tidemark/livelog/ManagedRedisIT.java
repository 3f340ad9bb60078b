package dev.tidemark.livelog;

import static dev.tidemark.livelog.LiveLogContract.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.livelog.process.RedisBinary;
import dev.tidemark.livelog.redis.RedisAddress;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Program;
import dev.tidemark.support.build.TestJvms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A Redis as providers run it: with few rights, and behind TLS. */
final class ManagedRedisIT {
    private static List<String> warnings(String url) {
        try (RealLiveLog real = new RealLiveLog(RealLiveLog.patient(RedisAddress.parse(url)))) {
            return await(real.log().open(false)).warnings();
        }
    }

    private static String failure(String url) {
        return String.valueOf(
                assertThrows(LiveLogException.class, () -> warnings(url)).getMessage());
    }

    @Test
    void allMissingCommandsAreNamedAtTheStartAndTheDocumentedRightsAreEnough() throws IOException {
        List<String> documented = Files.readAllLines(Path.of("docs/own-redis.md")).stream()
                .filter(line -> line.startsWith("ACL SETUSER tidemark"))
                .toList();
        try (RedisProcess redis = RedisProcess.start()) {
            String url = "redis://tidemark:PASSWORD@127.0.0.1:" + redis.port();
            documented.forEach(line -> assertEquals(List.of("OK"), redis.ask(line.split(" "))));
            assertEquals(List.of(), warnings(url));
            assertEquals(List.of("tidemark:owner"), redis.ask("KEYS", "*"));

            redis.ask("ACL", "SETUSER", "tidemark", "-xsetid", "-rename");
            String warned = warnings(url).toString();
            assertTrue(warned.contains("needs: RENAME, XSETID;") && warned.contains("+rename +xsetid"), warned);

            redis.ask("ACL", "SETUSER", "tidemark", "-eval");
            redis.ask("DEL", "tidemark:owner");
            String refused = failure(url);
            assertTrue(refused.contains("needs: EVAL, RENAME, XSETID;"), refused);
        }
    }

    @Test
    void largeHashesAreReadInPagesOrWholeWithoutThatRight() {
        try (RedisProcess redis = RedisProcess.start();
                RealLiveLog real = new RealLiveLog(RealLiveLog.patient(redis.address()))) {
            await(real.log().open(false));
            redis.ask("EVAL", "for i = 1, 5000 do redis.call('HSET', KEYS[1], i, -i) end", "1", "tidemark:ends");
            Map<String, String> ends =
                    IntStream.rangeClosed(1, 5_000).boxed().collect(Collectors.toMap(i -> "" + i, i -> "-" + i));
            redis.ask("CONFIG", "RESETSTAT");
            assertEquals(ends, await(real.log().ends().all()));
            String calls = redis.ask("INFO", "commandstats").toString();
            assertTrue(!calls.contains("hgetall") && !calls.contains("hscan:calls=1,"), calls);

            assertEquals(List.of("OK"), redis.ask("ACL", "SETUSER", "default", "-hscan"));
            assertEquals(ends, await(real.log().ends().all()));
        }
    }

    /** The node names itself by its IP address, which the certificate lacks. */
    @Test
    void aClusterBehindTlsIsCheckedAgainstTheNameInTheUrlAndGetsOurCertificate(@TempDir Path dir) throws Exception {
        String cert = dir.resolve("cert.pem").toString();
        String key = dir.resolve("key.pem").toString();
        Process openssl = new ProcessBuilder((Program.OPENSSL.path()
                                + " req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost"
                                + " -addext subjectAltName=DNS:localhost -out cert.pem -keyout key.pem")
                        .split(" "))
                .directory(dir.toFile())
                .start();
        assertEquals(0, openssl.waitFor());
        RedisBinary installed = RedisBinary.find(
                String.valueOf(Path.of(Program.REDIS_SERVER.path()).getParent()), dir, false);
        int port = TestJvms.freePort();
        try (RedisProcess redis = RedisProcess.start(
                installed,
                ("--tls-port " + port + " --tls-cert-file " + cert + " --tls-key-file " + key
                                + " --tls-ca-cert-file " + cert
                                + " --tls-cluster yes --cluster-enabled yes --cluster-port " + TestJvms.freePort()
                                + " --cluster-announce-ip 127.0.0.1 --cluster-node-timeout 500 --cluster-require-full-coverage no")
                        .split(" "))) {
            assertEquals(List.of("OK"), redis.ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383"));
            String trusting = ":" + port + "?ca=" + cert;
            String showing = trusting + "&cert=" + cert + "&key=" + key;
            String nameless = failure("rediss+cluster://127.0.0.1" + showing);
            assertTrue(nameless.contains("No subject alternative names matching IP address"), nameless);
            assertTrue(failure("rediss+cluster://127.0.0.1" + showing + "&tls_name=other")
                    .contains("No subject alternative"));
            assertTrue(failure("rediss+cluster://localhost" + trusting).contains("can't connect"));

            Waiting.await().until(() -> redis.ask("CLUSTER", "INFO").toString().contains("cluster_state:ok"));
            assertEquals(List.of(), warnings("rediss+cluster://localhost" + showing));
            assertEquals(List.of(), warnings("rediss+cluster://127.0.0.1" + showing + "&tls_name=localhost"));
        }
    }
}
