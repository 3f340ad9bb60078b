package dev.tidemark.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.build.Smoke;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The jar has a notice for each library in it. A new library needs a line in {@code libraries.txt}. */
@Smoke
class LicencesIT {
    private static final String FOLDER = "META-INF/licenses/";

    /** The files that are code of others: classes, native libraries, programs, and the scripts of WebJars. */
    private static final String FOREIGN =
            "(?!dev/tidemark/).*\\.(class|so|dylib|jnilib|dll)|redis-server-.*|web/(?!client/|console/|examples/).*/.*js";

    private ZipFile jar;

    /** The files of the licences, by the beginning of the names that they cover. */
    private final Map<String, List<String>> listed = new HashMap<>();

    @BeforeEach
    void open() throws IOException {
        jar = new ZipFile(ServerProcess.jar());
        text(FOLDER + "libraries.txt")
                .lines()
                .filter(line -> line.contains("|"))
                .skip(1)
                .forEach(line -> {
                    String[] cells = line.split("\\s*\\|\\s*", -1);
                    Stream.of(cells[1].split(" ")).forEach(start -> listed.put(start, List.of(cells[3].split(" "))));
                });
    }

    @AfterEach
    void close() throws IOException {
        jar.close();
    }

    private String text(String name) throws IOException {
        ZipEntry entry = jar.getEntry(name);
        assertNotNull(entry, "the jar lacks " + name);
        return new String(jar.getInputStream(entry).readAllBytes(), StandardCharsets.UTF_8);
    }

    @Test
    void eachLibraryIsListedAndEachListedOneIsThere() {
        Set<String> unlisted = new TreeSet<>();
        Set<String> unused = new TreeSet<>(listed.keySet());
        jar.stream()
                .map(entry -> entry.getName().replaceFirst("^META-INF/versions/\\d+/", ""))
                .filter(name -> name.matches(FOREIGN))
                .forEach(name -> {
                    List<String> starts =
                            listed.keySet().stream().filter(name::startsWith).toList();
                    starts.forEach(unused::remove);
                    if (starts.isEmpty()) {
                        unlisted.add(name.replaceFirst("/[^/]*\\.class$", "/"));
                    }
                });
        assertEquals(Set.of(), unlisted, "without a notice");
        assertEquals(Set.of(), unused, "not in the jar");
    }

    @Test
    void eachLicenceIsThereWithItsText() throws IOException {
        for (String file : listed.values().stream()
                .flatMap(List::stream)
                .filter(name -> !name.equals("-"))
                .distinct()
                .toList()) {
            String text = text(file.startsWith("/") ? file.substring(1) : FOLDER + file);
            assertTrue(text.matches("(?is).*copyright.*") && text.matches("(?is).*as\\s+is.*"), file);
        }
    }

    @Test
    void theNoticeOfRedisNamesItsParts() throws IOException {
        String notice = text(FOLDER + "redis.txt");
        for (String part : List.of("Mark Pulford", "Mike Pall", "Original SSLeay License", "eay@cryptsoft.com")) {
            assertTrue(notice.contains(part), part);
        }
    }
}
