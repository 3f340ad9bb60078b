package dev.tidemark.cli;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.tidemark.cli.terminal.MisplacedSecrets;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No message has a password or a token of the command line, wherever it was put. */
class SecretArgumentsTest {
    private static final List<String> SECRETS = List.of(
            "redis://:SECRET@127.0.0.1:1",
            "s3://key:" + "SECRET/".repeat(12) + "@bucket",
            "http://u:1/SECRET@127.0.0.1:1",
            "http://127.0.0.1:1/?access_token=SECRET",
            "https://example.org:8443/?sv=1&sig=SECRET",
            "https://example.org/?X-Amz-Signature=SECRET",
            "https://example.org/?dbPassword=SECRET",
            "redis://first.last:SECRET@example.org:6379/0",
            "tdm_" + "SECRET0".repeat(7));

    @ParameterizedTest
    @ValueSource(
            strings = {
                "%",
                "serve %",
                "serve --data %",
                "serve --config=%",
                "read %",
                "read s %",
                "read s --from %",
                "read s --filter %",
                "read s --output %",
                "read s --token-file %",
                "read s --url %",
                "read s --from --url=%",
                "read s --limit --token=%",
                "read s -t%",
                "append s --header %",
                "restore % --data d",
                "verify --backup %",
                "cluster init --from %",
                "streams set s %",
                "adopt key --as %"
            })
    void aMisplacedSecretIsRefusedWithoutBeingShown(String words) {
        for (String secret : SECRETS) {
            Run run = new Run();
            int exit = run.command(words.replace("%", secret).split(" "));
            assertFalse(run.err().contains("SECRET"), run::err);
            assertEquals(2, exit, run::err);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "serve --redis redis://:pw@h --source=redis://:pw@h",
                "read s --url http://u:pw@h --filter @.url=='http://u:pw@h'",
                "groups create s g filter=@.url=='http://u:pw@h'",
                "append s --header from=http://u:pw@h",
                "consume s g -- curl http://u:pw@h",
                "read user:bob@example.org",
                "read https://example.org/?assignee=bob&design=blue&passenger=7&tokenizer=a",
                "streams finish s https://example.org:8443/job/@scope/pkg",
                "read http://localhost:8080/users/bob@example.org",
                "read https://example.org/@bob?page=2"
            })
    void otherCommandLinesPass(String words) {
        assertDoesNotThrow(() -> MisplacedSecrets.refuse(List.of(words.split(" "))));
    }
}
