import java.util.List;
import java.util.Map;
import org.openapitools.client.ApiClient;
import org.openapitools.client.ApiException;
import org.openapitools.client.api.EventsApi;
import org.openapitools.client.api.GroupsApi;
import org.openapitools.client.api.StreamsApi;
import org.openapitools.client.model.Ack;
import org.openapitools.client.model.Appended;
import org.openapitools.client.model.Event;
import org.openapitools.client.model.GroupChanges;
import org.openapitools.client.model.SettingChanges;
import org.openapitools.client.model.Take;

/** Uses the Java client that openapi-generator makes. The argument is the server's address. */
class Use {
    private static final String STREAM = "java/grün 1";
    private static final List<Object> ORDERS = List.of(Map.of("n", 1), List.of(2), 3);

    public static void main(String[] args) throws ApiException {
        ApiClient client = new ApiClient();
        client.updateBaseUri(args[0]);
        EventsApi events = new EventsApi(client);
        GroupsApi groups = new GroupsApi(client);
        StreamsApi streams = new StreamsApi(client);

        streams.put(STREAM, new SettingChanges().liveMaxAge("2h"));
        for (Object order : ORDERS) {
            append(events, order, null);
        }
        same(ORDERS.subList(1, 3), payloads(events.tail(STREAM, 2, null, null, null, null, null, null, null).getEvents()));
        var page = events.read(
                STREAM, null, null, null, null, null, null, null, null, null, null, null, null, null, null, null, null, null, null);
        same(ORDERS, payloads(page.getEvents()));

        groups.groupPut(STREAM, "g", new GroupChanges().ackWait("1m"));
        List<Event> taken = groups.groupTake(STREAM, "g", new Take().consumer("c").max(10)).getEvents();
        same(ORDERS, payloads(taken));
        groups.groupAck(STREAM, "g", new Ack().ids(taken.stream().map(Event::getId).toList()));
        same(3L, groups.group(STREAM, "g").getAcknowledged());

        same(true, append(events, 4, "done").getFinished());
        same(true, events.tail(STREAM, 2, null, null, null, null, null, null, null).getEvents().get(1).getFinish());
        same(STREAM, streams.streams(null, "java/", null, null, null, null).getStreams().get(0).getStream());
        System.out.println("Java: appended, tailed, read and consumed");
    }

    private static Appended append(EventsApi events, Object body, String finish) throws ApiException {
        return events.append(
                STREAM, null, null, null, null, null, finish, null, null, null, null, null, null, null, null, null, null, null, body);
    }

    private static List<Object> payloads(List<Event> events) {
        return events.stream().map(Event::getData).toList();
    }

    private static void same(Object expected, Object actual) {
        if (!expected.equals(actual)) {
            throw new AssertionError(actual + " instead of " + expected);
        }
    }
}
