import dev.tidemark.client.EventReader;
import dev.tidemark.client.ReadRange;
import dev.tidemark.client.TidemarkClient;

/** Adds up the distances of all flights for {@code loadtest/compare --wide}. The argument is a server's address. */
public final class Read {

    private static final String MEMBER = "\"distance\":";

    private Read() {}

    public static void main(String[] args) {
        long distance = 0;
        try (EventReader flights = TidemarkClient.builder(args[0]).build().read("flights", ReadRange.all())) {
            while (flights.hasNext()) {
                String flight = flights.next().text();
                int start = flight.indexOf(MEMBER) + MEMBER.length();
                distance += Long.parseLong(flight, start, flight.indexOf(',', start), 10);
            }
        }
        System.out.println("distance " + distance + ".");
    }
}
