package dev.tidemark.architecture;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.fields;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.core.importer.Location;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.data.ReservationFile;
import dev.tidemark.archive.shared.Moves;
import dev.tidemark.archive.shared.QueueCatalog;
import dev.tidemark.archive.shared.QueueChanges;
import dev.tidemark.archive.shared.QueueInTier;
import dev.tidemark.archive.shared.RestoredQueue;
import dev.tidemark.archive.shared.SharedQueue;
import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.StoredFormat;
import dev.tidemark.keeper.StreamErasures;
import dev.tidemark.keeper.StreamLife;
import dev.tidemark.keeper.StreamLosses;
import dev.tidemark.keeper.append.ProducerHistory;
import dev.tidemark.livelog.LiveLogTrimmer;
import dev.tidemark.livelog.StripeAppender;
import dev.tidemark.livelog.redis.RedisAddress;
import dev.tidemark.livelog.source.RedisSources;
import dev.tidemark.shard.Shard;
import dev.tidemark.shard.state.ShardState;
import dev.tidemark.shard.state.TakeOver;
import dev.tidemark.tier.FormatMark;
import dev.tidemark.tier.ObjectStore;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** The package table of ARCHITECTURE.md, who owns what, and who may ask for the time. */
@AnalyzeClasses(packages = "dev.tidemark", importOptions = PackageRulesTest.WithoutTests.class)
class PackageRulesTest {
    /** Leaves out tests, wherever they were compiled to: they are where this class is. */
    static final class WithoutTests implements ImportOption {
        private static final String TESTS = PackageRulesTest.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .getPath();

        @Override
        public boolean includes(Location location) {
            return !location.contains(TESTS);
        }
    }

    private static ArchRule mayUse(String user, String... used) {
        String[] allowed = new String[used.length + 3];
        allowed[0] = "dev.tidemark.event..";
        allowed[1] = "dev.tidemark." + user + "..";
        allowed[2] = user.equals("event") ? allowed[0] : "dev.tidemark.runtime..";
        for (int i = 0; i < used.length; i++) {
            allowed[i + 3] = "dev.tidemark." + used[i] + "..";
        }
        DescribedPredicate<JavaClass> ours = JavaClass.Predicates.resideInAPackage("dev.tidemark..");
        return noClasses()
                .that()
                .resideInAPackage("dev.tidemark." + user + "..")
                .should()
                .dependOnClassesThat(
                        ours.and(DescribedPredicate.not(JavaClass.Predicates.resideInAnyPackage(allowed))));
    }

    @ArchTest
    static final ArchRule EVENT_USES_NOTHING = noClasses()
            .that()
            .resideInAPackage("dev.tidemark.event..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("io..", "net..", "java.io..", "java.nio.file..", "java.util.concurrent..");

    /** The marks, the nodes' lines and vouchers, and the two ends of a backup's request for a segment. */
    @ArchTest
    static final ArchRule ONLY_MARKS_KNOW_THE_FORMAT = noClasses()
            .that()
            .haveNameNotMatching(
                    ".*\\.(StoredFormat|IdFile|FormatMark|Node|OlderNodes|TrustMarker|BackupRoutes|HttpBackupSource)")
            .should()
            .dependOnClassesThat()
            .belongToAnyOf(StoredFormat.class);

    @ArchTest
    static final ArchRule ONLY_THE_STATUS_ASKS_A_STORE_FOR_ITS_FORMAT = noClasses()
            .that()
            .haveNameNotMatching(".*\\.(FormatMark|NodeAdmin)")
            .should()
            .callMethod(FormatMark.class, "of", ObjectStore.class);

    @ArchTest
    static final ArchRule ONLY_CODECS_READ_THE_FORMAT_OF_A_RECORD = noClasses()
            .that()
            .haveNameNotMatching(".*\\.(StreamRecord|RecordText|EntryHeader)")
            .should()
            .callMethod(StreamRecord.class, "eventsFormat");

    @ArchTest
    static final ArchRule EVENT = mayUse("event");

    @ArchTest
    static final ArchRule RUNTIME = mayUse("runtime");

    @ArchTest
    static final ArchRule COLLECT = mayUse("collect", "stream", "keeper", "read");

    @ArchTest
    static final ArchRule ERASE = mayUse("erase", "catalog", "stream", "livelog", "keeper", "retention", "read");

    @ArchTest
    static final ArchRule BLOCK = mayUse("block");

    @ArchTest
    static final ArchRule STREAM = mayUse("stream");

    @ArchTest
    static final ArchRule CATALOG = mayUse("catalog");

    @ArchTest
    static final ArchRule LIVELOG = mayUse("livelog", "block");

    @ArchTest
    static final ArchRule ARCHIVE = mayUse("archive", "block", "catalog");

    @ArchTest
    static final ArchRule TIER = mayUse("tier", "catalog", "archive", "stream");

    @ArchTest
    static final ArchRule KEEPER = mayUse("keeper", "block", "catalog", "stream", "livelog");

    @ArchTest
    static final ArchRule ADOPT = mayUse("adopt", "stream", "livelog", "keeper", "archive", "read");

    /** Only {@code adopt.sources} connects adoption with the rest. The logic stays behind its ports. */
    @ArchTest
    static final ArchRule ADOPTION_ITSELF_USES_ONLY_PORTS = noClasses()
            .that()
            .resideInAPackage("dev.tidemark.adopt")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(
                    "dev.tidemark.keeper..",
                    "dev.tidemark.archive..",
                    "dev.tidemark.read..",
                    "dev.tidemark.livelog.*..");

    @ArchTest
    static final ArchRule INGEST = mayUse("ingest", "stream");

    @ArchTest
    static final ArchRule FOLD = mayUse("fold", "catalog", "stream", "livelog", "archive", "keeper");

    @ArchTest
    static final ArchRule RETENTION = mayUse("retention", "stream", "fold", "keeper");

    @ArchTest
    static final ArchRule READ = mayUse("read", "stream", "livelog", "archive", "tier");

    @ArchTest
    static final ArchRule SEARCH = mayUse("search", "read");

    @ArchTest
    static final ArchRule GROUP = mayUse("group", "stream", "read");

    @ArchTest
    static final ArchRule REMOTE = mayUse("remote", "stream", "read");

    @ArchTest
    static final ArchRule RELAY = mayUse("relay", "stream", "read", "remote");

    @ArchTest
    static final ArchRule SPREAD =
            mayUse("spread", "catalog", "stream", "keeper", "ingest", "retention", "read", "remote", "relay");

    @ArchTest
    static final ArchRule BACKEND =
            mayUse("backend", "erase", "stream", "ingest", "retention", "read", "group", "remote", "spread");

    /** HTTP and the Redis port are two faces on one floor: neither knows the other, and no shard or cluster knows them. */
    @ArchTest
    static final ArchRule ONLY_THE_SERVER_KNOWS_THE_FACES = noClasses()
            .that()
            .resideOutsideOfPackages("dev.tidemark.server..", "dev.tidemark.http..", "dev.tidemark.resp..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("dev.tidemark.http..", "dev.tidemark.resp..");

    /** The rule for deletions in the tier has one owner. */
    @ArchTest
    static final ArchRule ONLY_TIER_DELETIONS_DELETES_THE_OBJECTS_OF_STREAMS = noClasses()
            .that()
            .resideInAnyPackage("dev.tidemark.tier.owner..", "dev.tidemark.tier.sync..", "dev.tidemark.shard..")
            .and()
            .doNotHaveSimpleName("TierDeletions")
            .should()
            .callMethod(ObjectStore.class, "delete", String.class);

    @ArchTest
    static final ArchRule ACCESS = mayUse("access");

    @ArchTest
    static final ArchRule EDGE = mayUse("edge");

    @ArchTest
    static final ArchRule HTTP = mayUse(
            "http",
            "erase",
            "backend",
            "edge",
            "access",
            "stream",
            "ingest",
            "read",
            "search",
            "group",
            "retention",
            "remote",
            "relay",
            "spread");

    @ArchTest
    static final ArchRule RESP = mayUse("resp", "backend", "edge", "access", "read", "stream", "ingest", "group");

    @ArchTest
    static final ArchRule SHARD = mayUse(
            "shard",
            "block",
            "catalog",
            "stream",
            "livelog",
            "archive",
            "tier",
            "keeper",
            "adopt",
            "ingest",
            "fold",
            "retention",
            "read",
            "group",
            "remote",
            "erase",
            "collect",
            "spread",
            "backend");

    @ArchTest
    static final ArchRule CLUSTER = mayUse(
            "cluster",
            "catalog",
            "shard",
            "archive",
            "keeper",
            "livelog",
            "tier",
            "backend",
            "ingest",
            "read",
            "group",
            "retention",
            "stream",
            "remote",
            "relay",
            "spread");

    @ArchTest
    static final ArchRule CLI = mayUse("cli", "server", "client", "access", "tier");

    @ArchTest
    static final ArchRule JUNIT = mayUse("junit", "server", "client");

    /**
     * A package inside a package is private to it. {@code server} and {@code shard} may see everything, because they put the parts together, and {@code cli}
     * and {@code junit} what belongs to the two that they stand on. {@code event} is the language of all, and {@code tier.backup} is
     * open to the users of {@code tier}.
     */
    @ArchTest
    static final ArchRule INNER_PACKAGES_ARE_PRIVATE = classes()
            .should(new ArchCondition<>("keep out of others' inner packages") {
                private static final Set<Class<?>> SEEN_BY_ALL = Set.of(
                        StreamArchive.class,
                        SharedQueue.class,
                        RestoredQueue.class,
                        QueueCatalog.class,
                        QueueChanges.class,
                        QueueInTier.class,
                        Moves.class,
                        Disk.class,
                        ProducerHistory.class,
                        DataDirectory.class,
                        ReservationFile.class,
                        ReservationFile.Reservation.class,
                        TakeOver.class,
                        ShardState.class,
                        RedisAddress.class,
                        RedisSources.class);

                @Override
                public void check(JavaClass user, ConditionEvents events) {
                    for (Dependency dependency : user.getDirectDependenciesFromSelf()) {
                        JavaClass used = dependency.getTargetClass().getBaseComponentType();
                        if (isInner(used)
                                && !maySee(top(user), top(used))
                                && !used.getPackageName().equals("dev.tidemark.tier.backup")
                                && SEEN_BY_ALL.stream().noneMatch(used::isEquivalentTo)) {
                            events.add(SimpleConditionEvent.violated(user, dependency.getDescription()));
                        }
                    }
                }

                private static boolean isInner(JavaClass used) {
                    return used.getPackageName().matches("dev\\.tidemark\\.\\w+\\..+");
                }

                private static boolean maySee(String user, String used) {
                    return user.equals(used)
                            || Set.of("server", "shard").contains(user)
                            || used.equals("event")
                            || Set.of("cli", "junit").contains(user)
                                    && Set.of("server", "client").contains(used);
                }

                private static String top(JavaClass type) {
                    return type.getPackageName().split("\\.")[2];
                }
            });

    /** People put it into programs of their own: it comes with nothing. */
    @ArchTest
    static final ArchRule THE_CLIENT_USES_NOTHING_BUT_THE_JDK = noClasses()
            .that()
            .resideInAPackage("dev.tidemark.client..")
            .should()
            .dependOnClassesThat()
            .resideOutsideOfPackages("dev.tidemark.client..", "java..", "javax.net..", "org.jspecify.annotations..");

    @ArchTest
    static final ArchRule THE_SERVER_DOES_NOT_USE_THE_CLIENT = noClasses()
            .that()
            .resideOutsideOfPackages("dev.tidemark.client..", "dev.tidemark.cli..", "dev.tidemark.junit..")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("dev.tidemark.client..");

    @ArchTest
    static final ArchRule ONLY_CLI_AND_JUNIT_USE_SERVER = noClasses()
            .that()
            .resideOutsideOfPackages("dev.tidemark.server..", "dev.tidemark.cli..", "dev.tidemark.junit..")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("dev.tidemark.server..");

    @ArchTest
    static final ArchRule FILES_OF_THE_SERVER_FORM_NO_CIRCLE = filesFormNoCircle("server");

    @ArchTest
    static final ArchRule FILES_OF_THE_SHARD_FORM_NO_CIRCLE = filesFormNoCircle("shard");

    @ArchTest
    static final ArchRule NOBODY_REACHES_INTO_A_SHARD = fields().that()
            .areDeclaredIn(Shard.class)
            .and()
            .areNotStatic()
            .should()
            .bePrivate();

    /** Each file counts as one part, with the classes inside it. */
    private static ArchRule filesFormNoCircle(String outer) {
        return slices().assignedFrom(new SliceAssignment() {
                    @Override
                    public SliceIdentifier getIdentifierOf(JavaClass type) {
                        return type.getName().startsWith("dev.tidemark." + outer + ".")
                                ? SliceIdentifier.of(type.getName().replaceFirst("\\$.*", ""))
                                : SliceIdentifier.ignore();
                    }

                    @Override
                    public String getDescription() {
                        return "the files of the " + outer;
                    }
                })
                .should()
                .beFreeOfCycles();
    }

    /** Users' tests bring JUnit. A server has none. */
    @ArchTest
    static final ArchRule ONLY_JUNIT_KNOWS_JUNIT = noClasses()
            .that()
            .resideOutsideOfPackage("dev.tidemark.junit..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("org.junit..", "dev.tidemark.junit..");

    @ArchTest
    static final ArchRule ONLY_LIVELOG_KNOWS_THE_REDIS_CLIENT = noClasses()
            .that()
            .resideOutsideOfPackage("dev.tidemark.livelog..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("io.vertx.redis..", "redis.embedded..");

    /**
     * Vert.x may change its internals in any release, so an upgrade has to check these five classes. The rule searches the names in each class file, because
     * ArchUnit's dependencies leave out some uses, such as the return type of a called method.
     */
    @ArchTest
    static final ArchRule FEW_CLASSES_USE_THE_INTERNALS_OF_VERTX = classes()
            .that()
            .haveNameNotMatching("dev[.]tidemark[.](runtime[.]Vertx(Buffers|Contexts|Network)"
                    + "|http[.]exchange[.]RequestDecoder|livelog[.]redis[.]CommandPipeline)")
            .should(new ArchCondition<>("use only the public API of Vert.x") {
                private static final Pattern INTERNAL =
                        Pattern.compile("io[/.]vertx[/.](\\w+[/.])*(impl|internal)[/.][\\w/.]+");

                @Override
                public void check(JavaClass user, ConditionEvents events) {
                    INTERNAL.matcher(classFile(user))
                            .results()
                            .map(MatchResult::group)
                            .distinct()
                            .forEach(used ->
                                    events.add(SimpleConditionEvent.violated(user, user.getName() + " uses " + used)));
                }
            });

    private static String classFile(JavaClass type) {
        try (InputStream file = type.getSource().orElseThrow().getUri().toURL().openStream()) {
            return new String(file.readAllBytes(), StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @ArchTest
    static final ArchRule ONLY_ARCHIVE_KNOWS_CHRONICLE = noClasses()
            .that()
            .resideOutsideOfPackage("dev.tidemark.archive..")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("net.openhft..");

    @ArchTest
    static final ArchRule ONLY_TIER_KNOWS_THE_SDK_OF_AWS = noClasses()
            .that()
            .haveNameNotMatching("dev\\.tidemark\\.tier\\.S3Store(\\$.*)?")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("software.amazon..");

    /** The constructor also takes the names of journals. */
    @ArchTest
    static final ArchRule NAMES_FROM_CLIENTS_ARE_CHECKED = noClasses()
            .that()
            .resideInAnyPackage("dev.tidemark.http..", "dev.tidemark.resp..", "dev.tidemark.adopt..")
            .should()
            .callConstructor(dev.tidemark.event.id.StreamName.class, String.class);

    @ArchTest
    static final ArchRule ONLY_KEEPERS_APPEND_TO_THE_LIVE_LOG = noClasses()
            .that()
            .resideOutsideOfPackages("dev.tidemark.livelog..", "dev.tidemark.keeper..")
            .should()
            .callMethodWhere(com.tngtech.archunit.core.domain.JavaCall.Predicates.target(
                    com.tngtech.archunit.core.domain.properties.HasOwner.Predicates.With.owner(
                            JavaClass.Predicates.assignableTo(StripeAppender.class))));

    @ArchTest
    static final ArchRule ONLY_THE_FOLD_TRIMS = noClasses()
            .that()
            .resideOutsideOfPackages("dev.tidemark.livelog..", "dev.tidemark.fold..")
            .should()
            .dependOnClassesThat()
            .areAssignableTo(LiveLogTrimmer.class)
            .andShould()
            .callMethod(
                    LiveLogTrimmer.class,
                    "trim",
                    dev.tidemark.event.id.StripeId.class,
                    dev.tidemark.event.id.Position.class);

    @ArchTest
    static final ArchRule ONLY_THE_FOLD_WRITES_ARCHIVES = noClasses()
            .that()
            .resideOutsideOfPackages("dev.tidemark.archive..", "dev.tidemark.fold..")
            .should()
            .callMethodWhere(com.tngtech.archunit.core.domain.JavaCall.Predicates.target(
                            com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching(
                                    "append|appendMissing|force|publish"))
                    .and(com.tngtech.archunit.core.domain.JavaCall.Predicates.target(
                            com.tngtech.archunit.core.domain.properties.HasOwner.Predicates.With.owner(
                                    JavaClass.Predicates.assignableTo(ArchiveAppender.class)))));

    @ArchTest
    static final ArchRule ONLY_ROWS_WRITES_A_ROW = noClasses()
            .that()
            .haveNameNotMatching(".*[.]archive[.]shared[.]Rows?")
            .should()
            .accessTargetWhere(DescribedPredicate.describe(
                    "a row changes",
                    access -> access.getTarget()
                            .getFullName()
                            .matches(".*[.]archive[.]shared[.]Row[.](change|dueMs).*")));

    private static ArchRule onlyCalledBy(String callers, Class<?> owner, String methods) {
        for (String name : methods.split("[|]", -1)) {
            if (java.util.Arrays.stream(owner.getDeclaredMethods())
                    .noneMatch(method -> method.getName().equals(name))) {
                throw new IllegalArgumentException(
                        owner + " has no method " + name + ", so the rule would check nothing");
            }
        }
        return noClasses()
                .that()
                .haveNameNotMatching("dev[.]tidemark[.](" + callers + ")")
                .should()
                .accessTargetWhere(DescribedPredicate.describe(
                        owner.getSimpleName() + "." + methods,
                        access -> access.getTargetOwner().isEquivalentTo(owner)
                                && access.getName().matches(methods)));
    }

    @ArchTest
    static final ArchRule ONLY_ERASE_NOTES_ERASURES =
            onlyCalledBy("erase[.].*", StreamErasures.class, "countOne|sweepBelow");

    @ArchTest
    static final ArchRule ONLY_THE_OWNER_RECORDS_A_LOSS =
            onlyCalledBy("keeper[.]stripe[.]LossRecorder", StreamLosses.class, "store");

    @ArchTest
    static final ArchRule ONLY_THE_OWNER_NOTES_A_FINISH =
            onlyCalledBy("keeper[.](stripe[.]StripeKeeper|IdleStreams)", StreamLife.class, "setFinish");

    @ArchTest
    static final ArchRule ONE_STEP_HIDES_ERASED_EVENTS =
            onlyCalledBy("read[.]merge[.]VisibleEvents|event[.]Erasure", Erasure.class, "forReader");

    @ArchTest
    static final ArchRule ONLY_A_FOLD_WRITES_ITS_FIELDS = fields().that()
            .areDeclaredInClassesThat()
            .haveSimpleName("StreamFold")
            .and()
            .doNotHaveName("stream")
            .and()
            .doNotHaveName("archive")
            .should()
            .bePrivate();

    /** The rules for losses are pure, so that a table can test them. */
    @ArchTest
    static final ArchRule LOSS_RULES_USE_NO_FUTURE_CLOCK_OR_LOGGER = classes()
            .that()
            .haveNameMatching(".*[.](LossRules|StripeEvidence)([$].*)?")
            .should()
            .onlyDependOnClassesThat(JavaClass.Predicates.resideInAnyPackage(
                            "java.lang",
                            "java.util",
                            "java.util.function",
                            "java.util.stream",
                            "org.jspecify..",
                            "dev.tidemark.event..")
                    .or(DescribedPredicate.describe(
                            "are values",
                            used -> used.getBaseComponentType().isPrimitive()
                                    || used.getBaseComponentType().isRecord()
                                    || used.getBaseComponentType().isEnum()
                                    || List.of("LossRules", "Mint").contains(used.getSimpleName()))));

    @ArchTest
    static final ArchRule TIME_COMES_FROM_A_CLOCK = noClasses()
            .that()
            .doNotBelongToAnyOf(dev.tidemark.runtime.Clock.class)
            .and()
            .resideOutsideOfPackages("dev.tidemark.cli..", "dev.tidemark.client..")
            .should()
            .callMethod(System.class, "currentTimeMillis")
            .orShould()
            .callMethod(System.class, "nanoTime")
            .orShould()
            .callMethod(java.time.Instant.class, "now");

    @ArchTest
    static final ArchRule NO_PACKAGE_IS_A_DRAWER_FOR_EVERYTHING =
            classes().should().resideOutsideOfPackages("..util..", "..common..", "..impl..", "..manager..");

    @ArchTest
    static final ArchRule NO_NAME_HIDES_ITS_ROLE = noClasses()
            .should()
            .haveSimpleNameEndingWith("Impl")
            .orShould()
            .haveSimpleNameEndingWith("Manager")
            .orShould()
            .haveSimpleNameEndingWith("Helper")
            .orShould()
            .haveSimpleNameEndingWith("Util");
}
