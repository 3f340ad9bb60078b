package dev.tidemark.simulation.mutants;

import static org.junit.jupiter.api.Assertions.fail;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectIteration;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectMethod;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectUniqueId;

import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestExecutionResult.Status;
import org.junit.platform.engine.UniqueId;
import org.junit.platform.launcher.TestIdentifier;

/** The run of {@code .ci/mutants}. {@code -Dtidemark.mutants=NAME,NAME} picks patches. */
class Mutants {
    private static final Path REPORT = Path.of("target/mutants.txt");
    /** The cases that have passed without a patch. */
    private static final Set<UniqueId> PASSED = new HashSet<>();

    private static Build control;

    @BeforeAll
    static void begin(@TempDir Path empty) throws IOException {
        control = new Build(empty);
        Files.writeString(REPORT, "");
    }

    static List<String> chosen() throws IOException {
        String names = System.getProperty("tidemark.mutants", "");
        return names.isEmpty() ? Patch.names() : List.of(names.split("[ ,]"));
    }

    @ParameterizedTest
    @MethodSource("chosen")
    void eachTestOfAPatchPassesWithoutItAndFailsWithIt(String name, @TempDir Path work) throws Exception {
        Patch patch = Patch.read(name);
        List<String> symptoms = new ArrayList<>();
        try (Build mutant = Build.with(patch, work)) {
            for (Patch.Catcher catcher : patch.catchers()) {
                symptoms.add("%.160s".formatted(caught(name, catcher, mutant)));
            }
        }
        Files.writeString(REPORT, "%s: %s%n".formatted(name, String.join(" | ", symptoms)), StandardOpenOption.APPEND);
    }

    /** Returns the symptom of the first case that fails with the catcher's words. */
    private static String caught(String name, Patch.Catcher catcher, Build mutant) {
        Method test = catcher.test();
        Throwable other = null;
        boolean hasMore = true;
        for (int index = 0; hasMore; index++) {
            var cases = mutant.run(select(test, index));
            cases.keySet().removeIf(TestIdentifier::isContainer);
            for (var one : cases.entrySet()) {
                if (one.getValue().getStatus() == Status.FAILED) {
                    Throwable failure = one.getValue().getThrowable().orElseThrow();
                    String symptom = symptom(name, failure);
                    if (says(failure, catcher.words())) {
                        runControl(name, one.getKey().getUniqueIdObject());
                        return symptom;
                    }
                    other = failure;
                }
            }
            hasMore = !cases.isEmpty() && !test.isAnnotationPresent(Test.class);
        }
        return fail(
                name + " isn't caught by " + test.getName() + (other == null ? "" : " with '" + catcher.words() + "'"),
                other);
    }

    /** True if the message of the failure, or of one of its causes, contains the words. */
    static boolean says(Throwable failure, String words) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .anyMatch(one -> String.valueOf(one.getMessage()).contains(words));
    }

    /** Selects one case of a test that has several, so that a run ends with the first that fails. */
    private static DiscoverySelector select(Method test, int index) {
        String parameters =
                Stream.of(test.getParameterTypes()).map(Class::getName).collect(Collectors.joining(","));
        DiscoverySelector all = selectMethod(test.getDeclaringClass().getName(), test.getName(), parameters);
        return test.isAnnotationPresent(Test.class) ? all : selectIteration(all, index);
    }

    private static void runControl(String name, UniqueId failed) {
        if (!PASSED.contains(failed)) {
            for (TestExecutionResult result :
                    control.run(selectUniqueId(failed)).values()) {
                result.getThrowable()
                        .ifPresent(cause -> fail("the test of " + name + " doesn't pass without the patch", cause));
            }
            PASSED.add(failed);
        }
    }

    /** The innermost cause. Classes that don't fit together, or a JVM without memory, show nothing about the test. */
    private static String symptom(String name, Throwable failure) {
        if (failure instanceof LinkageError
                || failure instanceof VirtualMachineError
                || failure instanceof ClassNotFoundException) {
            fail(name + " can't be run", failure);
        }
        return failure.getCause() == null
                ? failure.getClass().getSimpleName() + ": "
                        + String.valueOf(failure.getMessage()).replace('\n', ' ')
                : symptom(name, failure.getCause());
    }
}
