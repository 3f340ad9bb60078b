package dev.tidemark.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ExamplesTest {
    @ParameterizedTest
    @ValueSource(strings = {"dashboard", "chat", "shop"})
    void aGuideQuotesOnlyCodeThatItsExampleHas(String name) throws IOException {
        String code;
        try (Stream<Path> files = Files.list(Path.of("docs/examples", name))) {
            code = Stream.concat(files.filter(Files::isRegularFile), Stream.of(Path.of("docs/examples/run")))
                    .map(file -> withoutLayout(Page.of(file.toString()).text()))
                    .collect(Collectors.joining("\n"));
        }
        Page guide = Page.of("docs/" + name + ".md");
        List<String> quoted = Stream.of("bash", "html", "js", "python", "yaml")
                .flatMap(language -> guide.blocks(language).stream())
                .toList();

        assertFalse(quoted.isEmpty());
        assertEquals(
                List.of(),
                quoted.stream()
                        .filter(block -> !code.contains(withoutLayout(block)))
                        .toList());
    }

    private static String withoutLayout(String code) {
        return code.strip().replaceAll("\\s+", " ");
    }
}
