package dev.tidemark.simulation.mutants;

import static org.junit.jupiter.api.Assertions.fail;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectMethod;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectUniqueId;

import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestExecutionResult.Status;
import org.junit.platform.launcher.TestIdentifier;

/** The run of {@code .ci/mutants}. {@code -Dtidemark.mutants=NAME,NAME} picks patches. */
class Mutants {
    private static final Path REPORT = Path.of("target/mutants.txt");
    /** The cases of each test that has passed without a patch. */
    private static final Map<Method, List<TestIdentifier>> PASSED = new HashMap<>();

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
    void theTestOfAPatchPassesWithoutItAndFailsWithIt(String name, @TempDir Path work) throws Exception {
        Patch patch = Patch.read(name);
        List<TestIdentifier> cases = PASSED.computeIfAbsent(patch.test(), Mutants::runControl);
        try (Build mutant = Build.with(patch, work)) {
            for (TestIdentifier one : cases) {
                TestExecutionResult result =
                        mutant.run(selectUniqueId(one.getUniqueId())).get(one);
                if (result != null && result.getStatus() == Status.FAILED) {
                    String symptom = symptom(name, result.getThrowable().orElseThrow());
                    Files.writeString(REPORT, "%s: %.160s%n".formatted(name, symptom), StandardOpenOption.APPEND);
                    return;
                }
            }
        }
        fail(name + " isn't caught by " + patch.test().getName());
    }

    private static List<TestIdentifier> runControl(Method test) {
        String parameters =
                Stream.of(test.getParameterTypes()).map(Class::getName).collect(Collectors.joining(","));
        var results = control.run(selectMethod(test.getDeclaringClass().getName(), test.getName(), parameters));
        for (TestExecutionResult result : results.values()) {
            result.getThrowable().ifPresent(cause -> fail(test.getName() + " doesn't pass without a patch", cause));
        }
        return results.keySet().stream().filter(TestIdentifier::isTest).toList();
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
