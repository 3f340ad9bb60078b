package dev.tidemark.shard;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.vertx.core.Future;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The order of a hand-over's steps. The second column names the questions that are answered with yes, and the steps that fail, once each. */
class HandOverTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            flush   | foldOpenStreams     | true  | repairRegistry foldOpenStreams upload
            flush   | upload              | false | repairRegistry foldOpenStreams upload
            flush   | repairRegistry      | true  | repairRegistry foldOpenStreams upload
            release | -                   | true  | removeLossMarks stopKeepersIfQuiet endFoldsAndUploads writeStopToRedis closeLiveLog
            release | writeStopToRedis           | true  | removeLossMarks stopKeepersIfQuiet endFoldsAndUploads writeStopToRedis closeLiveLog
            release | hasUnstoredLoss        | true  | removeLossMarks stopKeepersIfQuiet endFoldsAndUploads closeLiveLog
            release | stopKeepersIfQuiet  | true  | removeLossMarks stopKeepersIfQuiet pause stopKeepersIfQuiet endFoldsAndUploads writeStopToRedis closeLiveLog
            release | hasEventsOnlyHere           | true  | foldOpenStreams upload removeLossMarks stopKeepersIfQuiet endFoldsAndUploads writeStopToRedis closeLiveLog
            release | hasEventsOnlyHere upload hasEventsOnlyHere | false | foldOpenStreams upload removeLossMarks stopKeepersIfQuiet endFoldsAndUploads writeStopToRedis closeLiveLog
            abandon | -                   | true  | ''
            abandon | redisLostClaim            | true  | endWindows foldOpenStreams upload writeStopToTier
            abandon | redisLostClaim upload     | false | endWindows foldOpenStreams upload
            """)
    void stepsComeInOrder(String call, String troubles, boolean succeeds, String expected) {
        List<String> steps = new ArrayList<>();
        HandOver handOver = new HandOver(ports(new ArrayList<>(Arrays.asList(troubles.split(" "))), steps));
        Future<Void> done = switch (call) {
            case "flush" -> handOver.flush();
            case "release" -> handOver.release();
            default -> handOver.abandon();
        };
        assertEquals(expected, String.join(" ", steps));
        assertEquals(succeeds, done.succeeded());
    }

    private static HandOver.Ports ports(List<String> troubles, List<String> steps) {
        return (HandOver.Ports) Proxy.newProxyInstance(
                HandOver.class.getClassLoader(), new Class<?>[] {HandOver.Ports.class}, (proxy, method, arguments) -> {
                    String name = method.getName();
                    boolean troubled = troubles.remove(name);
                    return switch (name) {
                        case "redisLostClaim", "hasEventsOnlyHere", "hasUnstoredLoss" -> troubled;
                        case "directory" -> "data";
                        case "within" -> arguments[1];
                        case "stopKeepersIfQuiet" -> {
                            steps.add(name);
                            yield Future.succeededFuture(!troubled);
                        }
                        default -> {
                            steps.add(name);
                            yield troubled ? Future.failedFuture(name) : Future.succeededFuture();
                        }
                    };
                });
    }
}
