package dev.tidemark.livelog.redis;

import static dev.tidemark.livelog.LiveLogContract.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.RealLiveLog;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.livelog.process.RedisBinary;
import dev.tidemark.support.client.PlainRedis;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A restarted Redis replays the writes of scripts with the rights of its default user. */
final class DefaultUserIT {
    private static final String KEY = "tidemark:{orders#0/1}:live";

    @TempDir
    Path dir;

    /** The rules that the manual has at the matches of a pattern. */
    private static String documented(String pattern) throws IOException {
        return Pattern.compile(pattern)
                .matcher(Files.readString(Path.of("docs/own-redis.md")))
                .results()
                .map(found -> found.group(1))
                .collect(Collectors.joining(" "));
    }

    /** The rules of a default user that is off, and of one that is on. */
    private static List<String> documentedDefaults() throws IOException {
        return List.of(documented("with `user default (.*?)` in"), "on >other " + documented("needs at least `(.*?)`"));
    }

    private RedisProcess start(RedisBinary binary, String defaultRules, String... more) throws IOException {
        Path users = Files.write(
                dir.resolve("users.acl"),
                List.of("user default " + defaultRules, "user tidemark " + documented("ACL SETUSER tidemark (.*)")));
        List<String> options = new ArrayList<>(List.of("--aclfile", users.toString()));
        options.addAll(List.of(more));
        return RedisProcess.start(binary, options.toArray(String[]::new));
    }

    private static RedisAddress address(RedisProcess redis) {
        return RedisAddress.parse("redis://tidemark:PASSWORD@127.0.0.1:" + redis.port());
    }

    private static List<String> warnings(RedisProcess redis) {
        try (RealLiveLog real = new RealLiveLog(RealLiveLog.patient(address(redis)))) {
            return await(real.log().open(false)).warnings();
        }
    }

    private RedisBinary bundled() throws IOException {
        return RedisBinary.find("", dir.resolve("bin"), false);
    }

    @Test
    void aDefaultUserWithoutOurRightsIsRefusedAndTheDocumentedOneIsNot() throws IOException {
        for (RedisBinary binary : List.of(RedisProcess.binary(), bundled())) {
            for (String rules : List.of("off", "off +@all", "off ~* +@all -@stream", "on nopass ~other:* +@all")) {
                try (RedisProcess redis = start(binary, rules)) {
                    String refusal = assertThrows(LiveLogException.class, () -> warnings(redis), rules)
                            .getMessage();
                    assertTrue(refusal.contains("user default off ~* &* +@all"), rules + ": " + refusal);
                }
            }
            for (String rules : documentedDefaults()) {
                try (RedisProcess redis = start(binary, rules)) {
                    assertEquals(List.of(), warnings(redis));
                }
            }
        }
    }

    @Test
    void withTheDocumentedUsersABatchSurvivesAKillOfRedis() throws IOException {
        for (String rules : documentedDefaults()) {
            assertEquals("2", entriesAfterAKill(rules), rules);
        }
        assertEquals("0", entriesAfterAKill("off"), "the reason for the rule");
    }

    private String entriesAfterAKill(String defaultRules) throws IOException {
        String files = Files.createTempDirectory(dir, "redis").toString();
        try (RedisProcess redis = start(bundled(), defaultRules, "--dir", files);
                PlainRedis client = PlainRedis.at(redis.port())) {
            client.call("AUTH", "tidemark", "PASSWORD");
            client.call("EVAL", "for n = 1, 2 do redis.call('XADD', KEYS[1], '*', 'n', n) end", "1", KEY);
        }
        try (RedisProcess redis = start(bundled(), defaultRules, "--dir", files);
                PlainRedis client = PlainRedis.at(redis.port())) {
            client.call("AUTH", "tidemark", "PASSWORD");
            return client.text("XLEN", KEY);
        }
    }
}
