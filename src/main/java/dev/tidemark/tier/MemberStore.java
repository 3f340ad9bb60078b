package dev.tidemark.tier;

import dev.tidemark.event.id.StreamId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** The folder {@code member-<i>/} of a backup, as a store of its own. It has member i of each spread stream, laid out as any stream is. */
public record MemberStore(ObjectStore backup, int member) implements ObjectStore {
    public String folder() {
        return "member-" + member + "/";
    }

    /** The objects of one spread stream's member in this folder. */
    public TierListing listing(StreamId stream) throws IOException {
        String folder = StreamObjects.of(stream).folder();
        ContentList expected =
                ContentList.read(this).only(entry -> entry.folder().equals(folder));
        return new TierListing(list(folder), false, expected);
    }

    @Override
    public void put(String name, Path content) throws IOException {
        backup.put(folder() + name, content);
    }

    @Override
    public byte[] get(String name, long from, int length) throws IOException {
        return backup.get(folder() + name, from, length);
    }

    @Override
    public List<Stored> list(String prefix) throws IOException {
        return backup.list(folder() + prefix).stream()
                .map(object -> new Stored(object.name().substring(folder().length()), object.bytes()))
                .toList();
    }

    @Override
    public void delete(String name) throws IOException {
        backup.delete(folder() + name);
    }
}
