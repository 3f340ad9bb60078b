package dev.tidemark.server.config;

import dev.tidemark.event.text.WholeText;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.representer.Representer;
import org.yaml.snakeyaml.resolver.Resolver;

/**
 * A YAML file as flat text. Nested maps become names with dots, lists become words with commas. Scalars stay as written, so that
 * {@code fsync: no} is the word "no" and not a boolean.
 */
final class ConfigurationFile {
    private static final int DEPTH_MAX = 8;
    /** Greatest size of the file. Its names and values may not be longer either once the aliases are spelled out. */
    private static final int BYTES_MAX = 3 << 20;
    /** Characters that count for each name and value besides their own, so that empty ones count, too. */
    private static final int CHARS_EACH = 8;

    /** The file or the variable, for messages. */
    private final String source;

    private final Map<String, String> values = new LinkedHashMap<>();
    private long spelledOut;

    private ConfigurationFile(String source) {
        this.source = source;
    }

    /**
     * Reads a file.
     *
     * @return names and values, in the order of the file
     * @throws ConfigurationException if the file can't be read, isn't YAML, or has a key twice
     */
    static Map<String, String> read(Path file) {
        ConfigurationFile read = new ConfigurationFile(file.toString());
        Object root = read.parse(read.text(file));
        if (root instanceof Map<?, ?> map) {
            read.flatten("", map, 0);
        } else if (root != null && !root.equals("")) {
            throw read.wrong("holds no keys; allowed are lines of 'key: value'");
        }
        return read.values;
    }

    /**
     * Reads the value of one key, which a variable has in the form of the file. Rules need no brackets around them.
     *
     * @throws ConfigurationException if it isn't YAML
     */
    static Map<String, String> ofVariable(String variable, ConfigurationKey<?> key, String text) {
        ConfigurationFile read = new ConfigurationFile(variable);
        boolean isList = !key.equals(ConfigurationKey.ADOPT_SOURCES);
        Object value = read.parse(isList && text.strip().startsWith("{") ? "[" + text + "]" : text);
        read.flatten(
                "", Collections.singletonMap(key.name(), isList && value instanceof Map ? List.of(value) : value), 0);
        return read.values;
    }

    private String text(Path file) {
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(BYTES_MAX + 1);
            if (bytes.length > BYTES_MAX) {
                throw wrong("is too large; allowed are " + (BYTES_MAX >> 20) + " MiB");
            }
            return WholeText.of(bytes).text();
        } catch (NoSuchFileException e) {
            throw wrong("there is no such file");
        } catch (IllegalArgumentException e) {
            throw wrong(String.valueOf(e.getMessage()));
        } catch (IOException e) {
            throw wrong("can't be read: " + e.getMessage());
        }
    }

    private @Nullable Object parse(String text) {
        LoaderOptions options = new LoaderOptions();
        options.setAllowDuplicateKeys(false);
        DumperOptions dumperOptions = new DumperOptions();
        Yaml yaml = new Yaml(
                new SafeConstructor(options), new Representer(dumperOptions), dumperOptions, options, new WordsOnly());
        try {
            return yaml.load(text);
        } catch (MarkedYAMLException e) {
            String where = e.getProblemMark() == null
                    ? ""
                    : " in line " + (e.getProblemMark().getLine() + 1);
            throw wrong(withoutValue(oneLine(String.valueOf(e.getProblem()))) + where + WholeText.pasted(text));
        } catch (YAMLException e) {
            throw wrong(withoutValue(oneLine(String.valueOf(e.getMessage()))));
        }
    }

    private void flatten(String prefix, Map<?, ?> map, int depth) {
        if (depth > DEPTH_MAX) {
            throw wrong(prefix + " is nested too deeply");
        }
        map.forEach((key, value) -> {
            String name = counted(prefix + key(key));
            if (value instanceof Map<?, ?> nested) {
                flatten(name + ".", nested, depth + 1);
            } else if (values.put(name, asText(name, value)) != null) {
                throw wrong(name + " is there twice; allowed is once");
            }
        });
    }

    private String asText(String name, @Nullable Object value) {
        if (!(value instanceof List<?> list)) {
            return scalar(name, value);
        }
        return String.join(",", list.stream().map(word -> word(name, word)).toList());
    }

    /** A word of a list. A map becomes {@code key=value;key=value}, with the last key first: a rule's source stands before its match. */
    private String word(String name, @Nullable Object word) {
        return word instanceof Map<?, ?> map && !map.isEmpty()
                ? map.entrySet().stream()
                        .sorted(Comparator.comparing((Map.Entry<?, ?> entry) -> key(entry.getKey()))
                                .reversed())
                        .map(entry -> counted(key(entry.getKey())) + "=" + scalar(name, entry.getValue()))
                        .collect(Collectors.joining(";"))
                : scalar(name, word);
    }

    private String scalar(String name, @Nullable Object value) {
        if (value instanceof String text) {
            return counted(text);
        }
        throw wrong(name + " isn't a plain value; allowed are text, and for some keys a list");
    }

    private String key(@Nullable Object key) {
        if (key instanceof String text) {
            return text;
        }
        throw wrong("has a key that isn't plain text");
    }

    private String counted(String text) {
        spelledOut += text.length() + CHARS_EACH;
        if (spelledOut > BYTES_MAX) {
            throw wrong(
                    "is too large with its names and aliases spelled out; allowed are " + (BYTES_MAX >> 20) + " MiB");
        }
        return text;
    }

    private ConfigurationException wrong(String what) {
        return new ConfigurationException(source + ": " + Secrets.hidden(what));
    }

    /** A password that begins with {@code *} or {@code !} is read as an alias or a tag, which the parser's errors quote. */
    private static String withoutValue(String problem) {
        return problem.matches("(?i).*(undefined alias|\\btag\\b).*")
                ? "a value that begins with * or ! needs quotes"
                : problem;
    }

    private static String oneLine(String text) {
        return text.replaceAll("\\s+", " ").strip();
    }

    /** Takes every plain scalar as text. */
    private static final class WordsOnly extends Resolver {
        @Override
        protected void addImplicitResolvers() {
            // none: the keys read numbers, booleans and dates themselves
        }
    }
}
