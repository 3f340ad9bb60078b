package dev.tidemark.client;

import dev.tidemark.client.wire.JsonFields;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The server's description of a spread stream, for a client that reads tails itself.
 *
 * @param owners address of each member's node; empty for a member that has none
 * @param timeoutMs the server's {@code tail_timeout}
 * @param bytesMax greatest size of a tail
 * @param receivedNs time at which the client received the description
 */
record SpreadLayout(String generation, List<String> owners, long timeoutMs, long bytesMax, long receivedNs) {
    private static final int MEMBERS_MAX = 64;
    private static final long TIMEOUT_MS_MAX = 60_000;

    /**
     * @throws JsonFields.Malformed if the response isn't such a description
     */
    static SpreadLayout of(JsonFields response, long nowNs) {
        long members = response.number("spread", 0);
        long timeoutMs = response.number("timeout_ms", 0);
        long bytesMax = response.number("bytes_max", 0);
        if (members < 1 || members > MEMBERS_MAX || timeoutMs < 1 || timeoutMs > TIMEOUT_MS_MAX || bytesMax < 1) {
            throw new JsonFields.Malformed("neither events nor the owners of 1 to " + MEMBERS_MAX + " members in it");
        }
        List<String> none = Collections.nCopies((int) members, "");
        SpreadLayout layout = new SpreadLayout(response.text("generation", ""), none, timeoutMs, bytesMax, nowNs);
        return layout.corrected(layout.members(response));
    }

    /** Returns the elements of a response's {@code members}, by member number. */
    Map<Integer, JsonFields> members(JsonFields response) {
        Map<Integer, JsonFields> members = new HashMap<>();
        for (JsonFields member : response.objects("members")) {
            long number = member.number("member", -1);
            if (number < 0 || number >= owners.size()) {
                throw new JsonFields.Malformed("a member that the stream doesn't have");
            }
            members.put((int) number, member);
        }
        return members;
    }

    /** Returns this layout, updated with the owners that these members have named. */
    SpreadLayout corrected(Map<Integer, JsonFields> members) {
        List<String> now = new ArrayList<>(owners);
        members.forEach((number, member) -> now.set(number, member.text("owner", "")));
        return new SpreadLayout(generation, List.copyOf(now), timeoutMs, bytesMax, receivedNs);
    }
}
