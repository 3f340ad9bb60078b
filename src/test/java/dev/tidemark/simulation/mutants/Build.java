package dev.tidemark.simulation.mutants;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.StringWriter;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.EngineFilter;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** The project's classes, loaded anew, with or without a patch. All builds share the libraries, which stay warm. */
final class Build extends URLClassLoader {
    private static final JavaCompiler JAVAC = ToolProvider.getSystemJavaCompiler();
    private static final StandardJavaFileManager FILES =
            JAVAC.getStandardFileManager(null, null, StandardCharsets.UTF_8);
    private static final Launcher JUNIT = LauncherFactory.create(LauncherConfig.builder()
            .enableTestExecutionListenerAutoRegistration(false)
            .enableLauncherSessionListenerAutoRegistration(false)
            .build());

    /** @param first a folder whose classes replace the built ones */
    Build(Path first) throws IOException {
        super(
                new URL[] {url(first), url(Path.of("target/classes")), url(Path.of("target/test-classes"))},
                Build.class.getClassLoader());
    }

    private static URL url(Path folder) throws IOException {
        return folder.toUri().toURL();
    }

    /** Compiles only the files of the patch, so other classes keep the constants that they have inlined. */
    static Build with(Patch patch, Path work) throws IOException {
        List<Path> sources = new ArrayList<>();
        for (var changed : patch.apply().entrySet()) {
            Path source = work.resolve(changed.getKey());
            Files.createDirectories(source.getParent());
            sources.add(Files.writeString(source, changed.getValue()));
        }
        StringWriter errors = new StringWriter();
        List<String> options = List.of("-proc:none", "-nowarn", "-d", work.toString());
        assertTrue(
                JAVAC.getTask(errors, FILES, null, options, null, FILES.getJavaFileObjectsFromPaths(sources))
                        .call(),
                () -> patch.name() + " doesn't compile: " + errors);
        return new Build(work);
    }

    @Override
    protected synchronized Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (!name.startsWith("dev.tidemark.")) {
            return super.loadClass(name, resolve);
        }
        Class<?> loaded = findLoadedClass(name);
        return loaded == null ? findClass(name) : loaded;
    }

    /** Gives the result of each case, and of the containers around them. */
    Map<TestIdentifier, TestExecutionResult> run(DiscoverySelector tests) {
        Map<TestIdentifier, TestExecutionResult> results = new LinkedHashMap<>();
        Thread.currentThread().setContextClassLoader(this);
        try {
            JUNIT.execute(
                    LauncherDiscoveryRequestBuilder.request()
                            .selectors(tests)
                            .filters(EngineFilter.includeEngines("junit-jupiter"))
                            .build(),
                    new TestExecutionListener() {
                        @Override
                        public void executionFinished(TestIdentifier test, TestExecutionResult result) {
                            results.put(test, result);
                        }
                    });
            return results;
        } finally {
            Thread.currentThread().setContextClassLoader(getParent());
        }
    }
}
