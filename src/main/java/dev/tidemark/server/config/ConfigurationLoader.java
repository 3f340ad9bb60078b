package dev.tidemark.server.config;

import dev.tidemark.event.Limits;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamRule;
import dev.tidemark.event.settings.StreamSettings;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the configuration once, from four layers: built-in defaults, a YAML file, environment variables, flags. Each layer overrides the
 * ones before. All layers are text and go through the same {@link ConfigurationKey}, so a value means the same in every layer. Nothing is
 * looked up later.
 */
public final class ConfigurationLoader {

    /**
     * Variables with our prefix that aren't configuration. Container platforms set some of them for each service whose name
     * begins with tidemark, and the client commands read the others.
     */
    private static final Pattern NOT_OURS =
            Pattern.compile("TIDEMARK_((.+_)?(SERVICE_(HOST|PORT.*)|PORT_\\d+_.*)|URL|TOKEN)");

    /** One more variable of such a service, with its value. The name alone may be that of a key, as for a service tidemark-http. */
    private static final Pattern SERVICE_LINK = Pattern.compile(".*_PORT=(tcp|udp|sctp)://.*");

    /** Most faults that an error names. The file of another program may have thousands. */
    private static final int FAULTS_MAX = 10;

    private final Map<String, ConfigurationKey<?>> keys = new LinkedHashMap<>();
    private final Map<String, Written> written = new TreeMap<>();

    /** A message for each unknown key and each bad value, so that one start names all of them. */
    private final Set<String> faults = new LinkedHashSet<>();

    /** One value as written, and its source. */
    private record Written(String text, String source) {}

    private ConfigurationLoader() {
        // The keys for tests are added once the file is read.
        ConfigurationKey.all().stream().filter(key -> !key.isForTests()).forEach(key -> keys.put(key.name(), key));
    }

    /**
     * Reads all layers and checks them.
     *
     * @param file YAML file, or null for none
     * @param environment variables of the process
     * @param flags values given by flags, by key
     * @param start options for this start only
     * @throws ConfigurationException naming the key, what is wrong and what is allowed
     */
    public static Configuration load(
            @Nullable Path file,
            Map<String, String> environment,
            Map<ConfigurationKey<?>, String> flags,
            Configuration.Start start) {
        ConfigurationLoader loader = read(file, environment);
        flags.forEach((key, text) -> loader.write(key.name(), text, "by a flag"));
        return loader.build(start);
    }

    /**
     * Reads only the settings for streams without their own. Other variables of the environment are ignored.
     *
     * @param file YAML file, or null for none
     * @throws ConfigurationException naming the key, what is wrong and what is allowed
     */
    public static StreamSettings streamDefaults(@Nullable Path file, Map<String, String> environment) {
        Map<String, String> own = new HashMap<>(environment);
        own.keySet()
                .removeIf(variable -> !variable.startsWith(ConfigurationKey.ENVIRONMENT_PREFIX + "STREAMS_DEFAULTS_"));
        ConfigurationLoader loader = read(file, own);
        loader.throwFaults();
        return loader.buildStreamDefaults();
    }

    private static ConfigurationLoader read(@Nullable Path file, Map<String, String> environment) {
        ConfigurationLoader loader = new ConfigurationLoader();
        if (file != null) {
            ConfigurationFile.read(file).forEach((name, text) -> loader.write(name, text, "in " + file));
        }
        ConfigurationKey.all().stream()
                .filter(ConfigurationKey::isForTests)
                .forEach(key -> loader.keys.put(key.name(), key));
        loader.writeEnvironment(environment);
        return loader;
    }

    private void writeEnvironment(Map<String, String> environment) {
        Map<String, String> names = new LinkedHashMap<>();
        keys.values().forEach(key -> names.put(key.environmentName(), key.name()));
        new TreeMap<>(environment).forEach((variable, text) -> {
            if (!variable.startsWith(ConfigurationKey.ENVIRONMENT_PREFIX)
                    || SERVICE_LINK.matcher(variable + "=" + text).matches()) {
                return;
            }
            String name = names.get(variable);
            String sources = ConfigurationKey.ADOPT_SOURCES.environmentName() + "_";
            if (name != null || variable.startsWith(sources)) {
                checkVariable(variable, text, keys.get(name));
            }
            if (variable.startsWith(sources)) {
                String source = variable.substring(sources.length()).toLowerCase(Locale.ROOT);
                write(ConfigurationKey.ADOPT_SOURCES.name() + "." + source, text, "by " + variable);
            } else if (name != null) {
                writeVariable(variable, Objects.requireNonNull(keys.get(name)), text);
            } else if (variable.equals("TIDEMARK_PORT")) {
                faults.add(variable + ": no key has this environment variable; the port is "
                        + ConfigurationKey.HTTP_PORT.environmentName());
            } else if (!NOT_OURS.matcher(variable).matches()) {
                String example = ConfigurationKey.REDIS_FSYNC.environmentName();
                faults.add(variable
                        + ": no key has this environment variable; allowed are the keys in capitals with _ for each dot,"
                        + " such as " + example);
            }
        });
    }

    /** Refuses a value that isn't what its author meant, although its key might take it. */
    private static void checkVariable(String variable, String text, @Nullable ConfigurationKey<?> key) {
        try {
            LocaleText.check(variable, text);
        } catch (IllegalArgumentException e) {
            throw new ConfigurationException(String.valueOf(e.getMessage()));
        }
        if (text.matches("(?s)([\"']).*\\1\\s*") && (key == null || !key.takesQuotes())) {
            throw new ConfigurationException(
                    variable + ": has quotes around its value, as docker --env-file keeps them; leave them out");
        }
    }

    private void writeVariable(String variable, ConfigurationKey<?> key, String text) {
        if (key.isYaml(text)) {
            written.remove(key.name());
            ConfigurationFile.ofVariable(variable, key, text)
                    .forEach((name, value) -> write(name, value, "by " + variable));
        } else {
            write(key.name(), text, "by " + variable);
        }
    }

    private void write(String name, String text, String source) {
        String sources = ConfigurationKey.ADOPT_SOURCES.name();
        if (name.startsWith(sources + ".")) {
            // The names below this key are chosen by the user.
            Written before = written.get(sources);
            String added = name.substring(sources.length() + 1) + "=" + text;
            written.put(sources, new Written(before == null ? added : before.text() + "," + added, source));
            return;
        }
        if (!keys.containsKey(name)) {
            if (isSection(name) && text.isEmpty()) {
                return; // a section with everything in it commented out
            }
            // Without a blank after its colon, a value is part of the key.
            String shown = Secrets.hidden(name).replaceFirst("(?s)([:=]).+", "$1…");
            faults.add(shown + ": " + whatIsUnknown(name) + " (set " + source + ")");
            return;
        }
        written.put(name, new Written(text, source));
    }

    private boolean isSection(String name) {
        return keys.keySet().stream().anyMatch(key -> key.startsWith(name + "."));
    }

    private String whatIsUnknown(String name) {
        String section = name;
        while (!section.isEmpty() && !isSection(section)) {
            section = section.substring(0, Math.max(0, section.lastIndexOf('.')));
        }
        String prefix = section.isEmpty() ? "" : section + ".";
        Set<String> siblings = new TreeSet<>();
        for (String key : keys.keySet()) {
            if (key.startsWith(prefix)) {
                siblings.add(prefix + key.substring(prefix.length()).split("\\.", 2)[0]);
            }
        }
        if (name.matches("streams\\.defaults\\.(finish_after_idle|expire_after)")) {
            return "has no default, because a change of it would end streams that exist; streams.rules gives it to new ones";
        }
        String what = section.equals(name) ? "is a section and has no value of its own" : "is an unknown key";
        return what + "; allowed are " + String.join(", ", siblings);
    }

    private <T> T value(ConfigurationKey<T> key) {
        Written entry = written.get(key.name());
        try {
            return key.parse(entry == null ? key.defaultText() : entry.text());
        } catch (IllegalArgumentException e) {
            String source = entry == null ? "built in" : "set " + entry.source();
            throw new ConfigurationException(key.name() + ": " + e.getMessage() + " (" + source + ")");
        }
    }

    private Configuration build(Configuration.Start start) {
        Map<ConfigurationKey<?>, Object> values = new HashMap<>();
        for (ConfigurationKey<?> key : keys.values()) {
            try {
                values.put(key, value(key));
            } catch (ConfigurationException e) {
                faults.add(String.valueOf(e.getMessage()));
            }
        }
        throwFaults();
        boolean hasOwnWindow = Setting.WINDOW.stream()
                .anyMatch(limit -> written.containsKey(
                        ConfigurationKey.streamDefault(limit).name()));
        return new Configuration(values, buildLimits(), buildStreamDefaults(), hasOwnWindow, start);
    }

    private void throwFaults() {
        if (!faults.isEmpty()) {
            Stream<String> rest = faults.size() > FAULTS_MAX
                    ? Stream.of("and " + (faults.size() - FAULTS_MAX) + " more")
                    : Stream.empty();
            throw new ConfigurationException(
                    Stream.concat(faults.stream().limit(FAULTS_MAX), rest).collect(Collectors.joining("\n")));
        }
    }

    private Limits buildLimits() {
        int events = value(ConfigurationKey.LIMITS_BATCH_EVENTS);
        try {
            return new Limits(
                    Math.toIntExact(value(ConfigurationKey.LIMITS_EVENT_BYTES)),
                    Math.toIntExact(value(ConfigurationKey.LIMITS_BODY_BYTES)),
                    events == 0 ? Limits.DEFAULT.batchEventsMax() : events,
                    Math.toIntExact(value(ConfigurationKey.PAGE_MAX_BYTES)),
                    events == 0
                            ? EdgeSettings.arrayValuesAuto(
                                    !value(ConfigurationKey.CLUSTER_NAME).equals("none"))
                            : events);
        } catch (IllegalArgumentException e) {
            throw new ConfigurationException(String.valueOf(e.getMessage()));
        }
    }

    private StreamSettings buildStreamDefaults() {
        Map<Setting, Object> values = new EnumMap<>(Setting.class);
        for (Setting setting : Setting.common()) {
            values.put(setting, value(ConfigurationKey.streamDefault(setting)));
        }
        values.remove(Setting.TAIL_CAPACITY, ConfigurationKey.BY_READERS);
        StreamSettings defaults;
        try {
            defaults = StreamSettings.DEFAULT.with(values);
        } catch (IllegalArgumentException e) {
            throw new ConfigurationException("streams.defaults." + e.getMessage());
        }
        value(ConfigurationKey.STREAMS_RULES).forEach(rule -> checkRule(rule, defaults));
        return defaults;
    }

    /**
     * Refuses a rule that contradicts the defaults, which would fail each append that creates a stream. Lifetimes
     * aren't checked, because one that doesn't fit is left out.
     */
    private static void checkRule(StreamRule rule, StreamSettings defaults) {
        Map<Setting, Object> retention = new EnumMap<>(rule.lifetimes());
        retention.keySet().removeIf(Setting::isLifetime);
        try {
            var unused = defaults.with(retention);
        } catch (IllegalArgumentException e) {
            throw new ConfigurationException(
                    "streams.rules: in the rule for '" + rule.prefix() + "', " + e.getMessage());
        }
    }
}
