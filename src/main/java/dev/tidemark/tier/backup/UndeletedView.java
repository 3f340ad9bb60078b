package dev.tidemark.tier.backup;

import dev.tidemark.archive.CopiedPages;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.tier.BackupGeneration;
import dev.tidemark.tier.ContentList;
import dev.tidemark.tier.DeletedNames;
import dev.tidemark.tier.FormatMark;
import dev.tidemark.tier.MemberStore;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StreamObjects;
import dev.tidemark.tier.TierContents;
import dev.tidemark.tier.TierListing;
import dev.tidemark.tier.TierOwner;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * A read-only view of a backup in which some deleted streams exist again, for the option {@code --with-deleted}. A
 * restore or check that reads this view treats them like any stream. Calls block.
 *
 * <p>A backup marks a stream as deleted by adding a tombstone as its newest record. The older records and the segments
 * stay. To <i>revive</i> a stream, the view leaves that tombstone out of its listings. A server can have only one
 * stream of a name, so the view also hides all other generations of that name. The stream's journals are revived in the
 * same way.
 */
public final class UndeletedView implements ObjectStore {
    private final ObjectStore backup;
    private final long nowMs;
    private final Consumer<String> notes;

    // The three fields below are filled before the view is used. "hidden" has the names of the objects that listings
    // leave out. "replaced" has the new content of the records whose lifetime is restarted, by object name.
    private final Set<String> hidden = new HashSet<>();
    private final Map<String, byte[]> replaced = new HashMap<>();
    private final Set<StreamName> revived = new LinkedHashSet<>();

    private UndeletedView(ObjectStore backup, long nowMs, Consumer<String> notes) {
        this.backup = backup;
        this.nowMs = nowMs;
        this.notes = notes;
    }

    /**
     * Creates the view.
     *
     * @param wanted each a name, for the newest deleted stream that had it, or {@code NAME@GENERATION}
     * @param notes gets a message for each side effect
     * @return the backup itself if nothing is wanted
     * @throws IOException also if the backup lacks a wanted stream
     */
    public static ObjectStore of(ObjectStore backup, List<String> wanted, long nowMs, Consumer<String> notes)
            throws IOException {
        if (wanted.isEmpty()) {
            return backup;
        }
        if (!TierOwner.claims(backup).isEmpty() || TierContents.isOfCluster(backup)) {
            throw new IOException(
                    "--with-deleted needs a backup of `tidemark backup`; a tier.url keeps no deleted streams");
        }
        // Throws if the backup has a newer format.
        var unused = FormatMark.checked(backup.list(StreamObjects.ROOT));
        UndeletedView view = new UndeletedView(backup, nowMs, notes);
        for (String one : new LinkedHashSet<>(wanted)) {
            view.bring(view.find(one));
        }
        view.hideCheckpoints(backup);
        // Do the same in the folder of each member number, until one is empty.
        for (int i = 0; !backup.list(new MemberStore(backup, i).folder(), "", 1).isEmpty(); i++) {
            view.hideCheckpoints(new MemberStore(backup, i));
            view.adjustList(new MemberStore(backup, i));
        }
        view.adjustList(backup);
        return view;
    }

    /** The objects of one deleted stream without its tombstone, and what the backup's list expects of them. */
    static TierListing listingOf(ObjectStore backup, StreamObjects stream, ContentList list) throws IOException {
        List<Stored> objects = new ArrayList<>(backup.list(stream.folder()));
        Stored tombstone = objects.stream()
                .filter(object -> StreamObjects.isRecord(object.name()))
                .reduce((older, newer) -> newer)
                .orElseThrow(() -> new IOException(stream.folder() + " has just left the backup"));
        objects.remove(tombstone);
        // Records are numbered without gaps. Of the two names that a record may have, this one sorts first.
        String before = stream.record(StreamObjects.EPOCH, StreamObjects.numberOf(tombstone.name()) - 1);
        ContentList.Entry listed =
                list.entries().getOrDefault(stream.folder(), new ContentList.Entry(stream.folder(), "", ""));
        ContentList expected =
                new ContentList(ContentList.ROOT, Map.of(stream.folder(), listed.withRecord(before, "")), false);
        return new TierListing(objects, false, expected);
    }

    /** Makes the list of the backup's top folder, or of a member's folder, expect no object that the view hides. */
    private void adjustList(ObjectStore part) throws IOException {
        ContentList list = ContentList.read(part);
        if (list.object().isEmpty()) {
            return;
        }
        List<ContentList.Entry> entries = new ArrayList<>();
        for (ContentList.Entry entry : list.entries().values()) {
            if (!hidden.contains(folderOf(part) + entry.folder())) {
                boolean isRevived = hidden.contains(folderOf(part) + entry.record());
                entries.add(isRevived ? entry.withRecord("", "") : entry);
            }
        }
        StringBuilder text = new StringBuilder();
        ContentList.write(entries, text);
        // A damaged list stays damaged: it loses the end of its last line.
        text.setLength(text.length() - (list.isDamaged() ? 2 : 0));
        replaced.put(folderOf(part) + list.object(), text.toString().getBytes(StandardCharsets.UTF_8));
    }

    // ---- choosing the streams

    /**
     * The generation that an argument means. For a plain name, that is the newest deleted stream, or the present one if
     * none was deleted.
     */
    private BackupGeneration find(String wanted) throws IOException {
        List<BackupGeneration> named = named(wanted);
        List<BackupGeneration> deleted =
                named.stream().filter(BackupGeneration::isDeleted).toList();
        if (!named.isEmpty()) {
            return last(deleted.isEmpty() ? named : deleted);
        }
        for (BackupGeneration one : named(wanted.substring(0, Math.max(0, wanted.lastIndexOf('@'))))) {
            if (DeletedNames.withGeneration(one.record()).equals(wanted)) {
                return one;
            }
        }
        throw new IOException("it has no stream '" + Problem.quote(wanted) + "'"
                + DeletedNames.in(backup).map(note -> "; " + note).orElse(", and no deleted stream at all"));
    }

    private List<BackupGeneration> named(String name) throws IOException {
        try {
            return BackupGeneration.of(backup, StreamName.ofUser(name));
        } catch (Problem noName) {
            return List.of();
        }
    }

    private static BackupGeneration last(List<BackupGeneration> all) {
        return all.get(all.size() - 1);
    }

    /** Makes the view show a deleted stream with its journals, and hides the other streams of its name. */
    private void bring(BackupGeneration stream) throws IOException {
        StreamRecord record = stream.record();
        StreamName name = record.id().name();
        if (!revived.add(name)) {
            throw new IOException("--with-deleted names '" + name + "' twice; allowed is one stream for each name");
        }
        if (!stream.isDeleted()) {
            notes.accept(name + " isn't deleted in this backup, and is restored as any stream");
            revived.remove(name);
            return;
        }
        List<BackupGeneration> all = BackupGeneration.of(backup, name);
        all.stream().filter(other -> !other.equals(stream)).forEach(other -> notes.accept(leftOut(other)));
        // A journal's record doesn't name the generation of its stream. So assign journals by the time of their
        // creation: from this stream's creation to that of the next stream with this name.
        int index = all.indexOf(stream);
        // An adopted stream's journal may be older than the stream, because groups outlive a recreation of the key.
        long fromMs = index == 0 || record.id().generation().isAdopted() ? 0 : record.createdMs();
        long untilMs = index + 1 < all.size() ? all.get(index + 1).record().createdMs() : Long.MAX_VALUE;
        int members = record.fixed().spread();
        // -1 stands for the backup's top folder, and the other numbers for the folders of a spread stream's members.
        for (int member = -1; member < (members > 1 ? members : 0); member++) {
            ObjectStore part = member < 0 ? backup : new MemberStore(backup, member);
            for (BackupGeneration one : BackupGeneration.of(part, name)) {
                if (one.record().id().equals(record.id())) {
                    revive(part, one);
                } else {
                    hide(part, one);
                }
            }
            bringJournal(part, name.journal(), fromMs, untilMs);
            bringJournal(part, name.checkpoints(), fromMs, untilMs);
        }
        notes.accept(name + " is restored as its last backup saw it; erase again what was erased after that");
        if (DeletedNames.expires(record)) {
            notes.accept(name + " had a lifetime: expire_after begins anew, and an expire_at in the past is removed");
        }
    }

    private static String leftOut(BackupGeneration other) {
        StreamRecord record = other.record();
        String created = ", created " + Instant.ofEpochMilli(record.createdMs());
        return other.isDeleted()
                ? "another deleted stream had that name: " + DeletedNames.withGeneration(record) + created
                : "the present stream " + record.id().name() + created
                        + ", is left out, because the deleted one takes its name";
    }

    /**
     * Shows the newest journal that was created while the stream existed, and hides the others.
     *
     * @param part the backup's top folder, or a member's folder
     */
    private void bringJournal(ObjectStore part, StreamName name, long fromMs, long untilMs) throws IOException {
        List<BackupGeneration> all = BackupGeneration.of(part, name);
        List<BackupGeneration> own = all.stream()
                .filter(one ->
                        one.record().createdMs() >= fromMs && one.record().createdMs() < untilMs)
                .toList();
        for (BackupGeneration one : all) {
            if (!own.isEmpty() && one.equals(last(own))) {
                revive(part, one);
            } else {
                hide(part, one);
            }
        }
    }

    private void revive(ObjectStore part, BackupGeneration stream) {
        stream.tombstones().forEach(tombstone -> hidden.add(folderOf(part) + tombstone.name()));
        if (DeletedNames.expires(stream.record())) {
            replaced.put(
                    folderOf(part) + stream.object().name(),
                    RecordText.file(stream.record().withNewLife(nowMs)).getBytes(StandardCharsets.UTF_8));
        }
    }

    private void hide(ObjectStore part, BackupGeneration stream) throws IOException {
        hidden.add(folderOf(part) + stream.folder());
        part.list(stream.folder()).forEach(object -> hidden.add(folderOf(part) + object.name()));
    }

    private static String folderOf(ObjectStore part) {
        return part instanceof MemberStore member ? member.folder() : "";
    }

    // ---- collections

    /**
     * Hides the checkpoints of the collections that copy a revived stream. A checkpoint says how far each source stream
     * is copied. One from after the deletion doesn't list the revived stream, so the collection would copy all its
     * events a second time. Without checkpoints, the collection finds its positions in its own events. That works only
     * if it still has them all. Otherwise the checkpoints stay, and the operator gets a note.
     */
    private void hideCheckpoints(ObjectStore part) throws IOException {
        Set<StreamName> collections =
                BackupGeneration.read(part, BackupGeneration.records(part.list(StreamObjects.CHECKPOINTS))).stream()
                        .map(checkpoints -> checkpoints.record().id().name().owner())
                        .collect(Collectors.toCollection(LinkedHashSet::new));
        ObjectStore shown = part instanceof MemberStore member ? new MemberStore(this, member.member()) : this;
        for (StreamName name : collections) {
            TierListing listing = new TierListing(shown.list(StreamObjects.folderOf(name)), false);
            for (Restore.BackedUpStream collection : new Restore(shown, restored -> {})
                    .streams(listing, UnaryOperator.identity(), record -> Long.MAX_VALUE)) {
                if (!collectsAny(collection.record())) {
                    continue;
                }
                if (hasAllCopies(shown, collection)) {
                    for (BackupGeneration checkpoints : BackupGeneration.of(part, name.checkpoints())) {
                        hide(part, checkpoints);
                    }
                } else {
                    notes.accept("collection " + name + " may get the events of a deleted stream a second time");
                }
            }
        }
    }

    private boolean collectsAny(StreamRecord collection) {
        return collection.settings().get(Setting.COLLECT) instanceof String prefix
                && revived.stream()
                        .anyMatch(name -> name.value().startsWith(prefix)
                                && !name.equals(collection.id().name()));
    }

    /** True if the collection still has its copies from the very first one: none was pruned or erased by a horizon. */
    private static boolean hasAllCopies(ObjectStore part, Restore.BackedUpStream collection) throws IOException {
        if (!collection.record().erasure().through().equals(Position.ZERO)) {
            return false;
        }
        if (collection.segments().isEmpty()) {
            return true;
        }
        CopiedPages.Start start = Restore.start(part, collection.segments().first());
        return start != null && start.after().equals(Position.ZERO);
    }

    // ---- the store

    @Override
    public List<Stored> list(String prefix) throws IOException {
        return backup.list(prefix).stream()
                .filter(object -> !hidden.contains(object.name()))
                .map(object -> {
                    byte[] other = replaced.get(object.name());
                    return other == null ? object : new Stored(object.name(), other.length);
                })
                .toList();
    }

    @Override
    public byte[] get(String name, long from, int length) throws IOException {
        byte[] other = replaced.get(name);
        return other == null
                ? backup.get(name, from, length)
                : Arrays.copyOfRange(other, (int) from, (int) from + length);
    }

    @Override
    public void put(String name, Path content) throws IOException {
        throw new IOException("a restore doesn't write to the backup");
    }

    @Override
    public void delete(String name) throws IOException {
        throw new IOException("a restore doesn't write to the backup");
    }

    @Override
    public boolean isConcurrent() {
        return backup.isConcurrent();
    }
}
