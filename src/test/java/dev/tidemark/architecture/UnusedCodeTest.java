package dev.tidemark.architecture;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaCodeUnitAccess;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Main has no method that nothing calls, or that only tests call. Tests call what production calls. */
@AnalyzeClasses(packages = "dev.tidemark", importOptions = PackageRulesTest.WithoutTests.class)
class UnusedCodeTest {

    /** This list may only shrink. */
    private static final Set<String> EXCEPTIONS = Set.of(
            // Tests ask these for a state that no response shows.
            "Archive.openCount()",
            "BodyMemory.held()",
            "ConnectionMemory.held()",
            "HeadBudget.spent()",
            "JobLock.owner()",
            "LineReader.bytesRead()",
            "PrefixOwner.epoch()",
            "ProducerTable.isQuiet()",
            "RetentionRound.scheduledChecks()",
            "Server.shard()",
            "StartupFolds.isDone()",
            "StripeAppender.inFlight()",
            // A node of the last release calls these.
            "WriteCalls.store(ReadyEvents)",
            "WriteCalls.storeInMember(StreamId, ReadyEvents)",
            "WriteCalls.storePartInExisting(StreamId, Part)",
            "WriteCalls.storePartWithHeaders(StreamId, Part)",
            // Tests reach a limit sooner with these.
            "RedisSettings.withInFlight(int, long)",
            "TidemarkClient$Builder.rules(NetworkRules)");

    /** The JVM, Logback or the JDK calls these. */
    private static final Set<String> CALLED_BY_NAME = Set.of("main", "values", "valueOf", "<clinit>");

    @ArchTest
    static void productionCallsEachMethod(JavaClasses classes) {
        Set<String> called = new HashSet<>();
        for (JavaClass type : classes) {
            for (JavaCodeUnit unit : type.getCodeUnits()) {
                Stream.<JavaCodeUnitAccess<?>>concat(
                                unit.getCallsFromSelf().stream(), unit.getCodeUnitReferencesFromSelf().stream())
                        .forEach(access -> family(access.getTargetOwner())
                                .forEach(owner -> called.add(key(
                                        owner,
                                        access.getName(),
                                        access.getTarget().getRawParameterTypes()))));
            }
        }
        Set<String> unused = classes.stream()
                .flatMap(type -> type.getCodeUnits().stream())
                .filter(unit -> !called.contains(key(unit.getOwner(), unit.getName(), unit.getRawParameterTypes())))
                .filter(unit -> !isCalledFromOutside(unit) && !overrides(unit))
                .map(unit -> unit.getFullName().replaceAll("\\b[a-z0-9]+\\.(?=\\w)", ""))
                .collect(Collectors.toCollection(TreeSet::new));
        assertEquals(String.join("\n", new TreeSet<>(EXCEPTIONS)), String.join("\n", unused));
    }

    private static Stream<JavaClass> family(JavaClass type) {
        return Stream.concat(Stream.of(type), type.getAllClassesSelfIsAssignableTo().stream());
    }

    private static String key(JavaClass owner, String name, List<JavaClass> parameters) {
        return owner.getName() + "." + name
                + parameters.stream().map(JavaClass::getName).toList();
    }

    /** By name and number of parameters, because those of a generic type differ. */
    private static boolean overrides(JavaCodeUnit unit) {
        return unit.isMethod()
                && !unit.getModifiers().contains(JavaModifier.STATIC)
                && family(unit.getOwner())
                        .filter(type -> !type.equals(unit.getOwner()))
                        .flatMap(type -> type.getMethods().stream())
                        .anyMatch(method -> method.getName().equals(unit.getName())
                                && method.getParameters().size()
                                        == unit.getParameters().size());
    }

    private static boolean isCalledFromOutside(JavaCodeUnit unit) {
        JavaClass owner = unit.getOwner();
        Set<JavaModifier> modifiers = unit.getModifiers();
        boolean isPublicApi = owner.getPackageName().equals("dev.tidemark.client")
                && owner.getModifiers().contains(JavaModifier.PUBLIC)
                && modifiers.contains(JavaModifier.PUBLIC);
        boolean isCommand = unit.getAnnotations().stream()
                .anyMatch(one -> one.getRawType().getName().startsWith("picocli."));
        // Records travel between nodes by reflection. Libraries make objects with their default constructors.
        boolean isComponent = owner.isRecord()
                && owner.tryGetField(unit.getName()).isPresent()
                && unit.getParameters().isEmpty();
        return isPublicApi
                || isCommand
                || isComponent
                || (unit.isConstructor() && unit.getParameters().isEmpty())
                || modifiers.contains(JavaModifier.SYNTHETIC)
                || CALLED_BY_NAME.contains(unit.getName());
    }
}
