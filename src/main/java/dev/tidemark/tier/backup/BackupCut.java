package dev.tidemark.tier.backup;

import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StreamObjects;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The position up to which a backup has all members of a spread stream. Stored after the members' segments, so an interrupted run leaves the
 * cut of the run before. Members may have later events, which count from the next cut on.
 *
 * <pre>
 * s/&lt;stream&gt;/&lt;generation&gt;/cut/&lt;n&gt;     the highest name counts; a line of JSON, and a line with its CRC32C in hex
 * {"through":"1764440000999-7","members":[{"last":"1764440000999-7","losses":[["1764440000999-7","1764440005000-0"]]}, …]}
 * </pre>
 */
public record BackupCut(Position through, List<Member> members) {
    public BackupCut {
        members = List.copyOf(members);
    }

    /**
     * A member at the time of the cut.
     *
     * @param last id of its last event in the backup; {@link Position#ZERO} if there is none
     * @param losses the losses that no event has followed yet, and that are therefore in no segment
     */
    public record Member(Position last, List<Gap> losses) {
        public Member {
            losses = List.copyOf(losses);
        }
    }

    private static String folder(StreamId stream) {
        return folder(StreamObjects.of(stream));
    }

    static String folder(StreamObjects stream) {
        return stream.folder() + "cut/";
    }

    /** The newest cut of a stream; null if there is none, or if it is damaged. */
    static @Nullable BackupCut newest(ObjectStore store, StreamId stream) throws IOException {
        List<ObjectStore.Stored> all = store.list(folder(stream));
        return all.isEmpty() ? null : parseOrNull(StreamObjects.text(store, all.get(all.size() - 1)));
    }

    /**
     * Stores this cut, unless the newest one is the same. Returns its name.
     *
     * @param listed the name of the cut in the backup's list, which may be missing; empty if there is none
     */
    String store(ObjectStore store, StreamId stream, String listed) throws IOException {
        List<String> names = store.list(folder(stream)).stream()
                .map(ObjectStore.Stored::name)
                .toList();
        String last = names.isEmpty() ? "" : names.get(names.size() - 1);
        if (last.compareTo(listed) >= 0 && equals(newest(store, stream))) {
            return last;
        }
        long n = Stream.concat(names.stream(), Stream.of(listed))
                .map(name -> name.substring(name.lastIndexOf('/') + 1))
                .filter(name -> name.matches("\\d{10}"))
                .mapToLong(name -> Long.parseLong(name) + 1)
                .reduce(0, Math::max);
        String name = folder(stream) + StreamObjects.number(n);
        store.putText(name, text(), Files.createTempFile("tidemark", ".cut"));
        return name;
    }

    String text() {
        JsonArray all = new JsonArray();
        for (Member member : members) {
            JsonArray losses = new JsonArray();
            member.losses.forEach(loss ->
                    losses.add(JsonArray.of(loss.from().entryId(), loss.to().entryId())));
            all.add(JsonObject.of("last", member.last.entryId(), "losses", losses));
        }
        return checked(
                JsonObject.of("through", through.entryId(), "members", all).encode());
    }

    private static String checked(String line) {
        CRC32C crc = new CRC32C();
        crc.update(line.getBytes(StandardCharsets.UTF_8));
        return line + "\n" + Long.toHexString(crc.getValue()) + "\n";
    }

    static @Nullable BackupCut parseOrNull(String text) {
        String line = text.lines().findFirst().orElse("");
        if (!text.equals(checked(line))) {
            return null;
        }
        try {
            JsonObject json = new JsonObject(line);
            List<Member> members = new ArrayList<>();
            for (Object member : json.getJsonArray("members", new JsonArray())) {
                members.add(member((JsonObject) member));
            }
            return new BackupCut(Position.ofEntryId(json.getString("through", "")), members);
        } catch (DecodeException | ClassCastException | IllegalArgumentException damaged) {
            return null;
        }
    }

    private static Member member(JsonObject json) {
        List<Gap> losses = new ArrayList<>();
        for (Object loss : json.getJsonArray("losses", new JsonArray())) {
            JsonArray ends = (JsonArray) loss;
            losses.add(new Gap(
                    Position.ofEntryId(ends.getString(0)), Position.ofEntryId(ends.getString(1)), Gap.Reason.LOST));
        }
        return new Member(Position.ofEntryId(json.getString("last", "")), losses);
    }
}
