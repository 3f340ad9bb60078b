import dev.tidemark.client.Follow;
import dev.tidemark.client.TidemarkClient;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** The recipe for event loops refuses sends instead of waiting for an absent server, and gives a slow reader each event. Run by .ci/recipes. */
public class EventLoopsCheck {
    public static void main(String[] args) {
        var context = Vertx.vertx().getOrCreateContext();
        var absent = TidemarkClient.builder(args[1]).deadline(Duration.ofDays(1)).build().producer("s");
        List<Future<?>> sends = Stream.<Future<?>>generate(() -> EventLoops.send(context, absent, new byte[100_000]))
                .limit(400)
                .toList();
        System.out.println("refused " + sends.stream().filter(Future::failed).count());

        System.out.println("last "
                + EventLoops.follow(TidemarkClient.at(args[0]), "clicks", Follow.earliest())
                        .delayElements(Duration.ofMillis(1))
                        .take(200)
                        .blockLast()
                        .text());
        Runtime.getRuntime().halt(0);
    }
}
