package dev.tidemark.release;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import dev.tidemark.cli.CommandTree;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.server.config.ConfigurationKey;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Executable;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Everything that programs of users can rely on, one line each, for the build on the class path. An addition adds lines. Anything that breaks
 * a program changes or removes one: so the line of an interface has its abstract methods, and that of a command has its required arguments.
 */
final class Surface {
    private static final List<String> PACKAGES = List.of("dev.tidemark.client", "dev.tidemark.junit");
    private static final Pattern EXPORT = Pattern.compile("(?m)^export \\{ (.*) }");

    private final SortedSet<String> lines = new TreeSet<>();

    private Surface() {}

    static SortedSet<String> lines() throws IOException {
        Surface surface = new Surface();
        new ClassFileImporter()
                .withImportOption(new ImportOption.DoNotIncludeTests()).importPackages(PACKAGES).stream()
                        .filter(type -> PACKAGES.contains(type.getPackageName()))
                        .map(JavaClass::reflect)
                        .filter(Surface::isPublic)
                        .forEach(surface::type);
        surface.command(CommandTree.all());
        ConfigurationKey.all().forEach(key -> surface.lines.add("setting " + key.name() + " " + key.environmentName()));
        Stream.of(Setting.values()).forEach(setting -> surface.lines.add("stream-setting " + setting.key()));
        surface.lines.addAll(ApiSurface.ofHttp(resource("openapi.yaml")));
        surface.lines.addAll(ApiSurface.ofWebSocket(resource("asyncapi.yaml")));
        EXPORT.matcher(resource("web/tidemark.js"))
                .results()
                .flatMap(names -> Pattern.compile(", ").splitAsStream(names.group(1)))
                .forEach(name -> surface.lines.add("js " + name));
        return surface.lines;
    }

    private static String resource(String name) throws IOException {
        try (InputStream in = Surface.class.getResourceAsStream("/" + name)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private static boolean isPublic(Class<?> type) {
        return type == null || (Modifier.isPublic(type.getModifiers()) && isPublic(type.getEnclosingClass()));
    }

    private static boolean isOffered(Member member) {
        return !member.isSynthetic() && (member.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED)) != 0;
    }

    private void type(Class<?> type) {
        String name = "java " + type.getName();
        List<String> demanded = Stream.of(type.getMethods())
                .filter(method -> Modifier.isAbstract(method.getModifiers()) && method.getDefaultValue() == null)
                .filter(method -> method.getDeclaringClass().getName().startsWith("dev.tidemark."))
                .map(Method::getName)
                .sorted()
                .toList();
        lines.add(name + (type.isInterface() ? " interface" : " class") + " demands " + demanded);
        if (!Modifier.isFinal(type.getModifiers())) {
            lines.add(name + " can be extended");
        }
        Stream.concat(Stream.ofNullable(type.getGenericSuperclass()), Stream.of(type.getGenericInterfaces()))
                .forEach(parent -> lines.add(name + " is " + parent.getTypeName()));
        Stream.of(type.getDeclaredFields())
                .filter(Surface::isOffered)
                .forEach(field -> lines.add(name + member(field, field.getGenericType())));
        Stream.of(type.getDeclaredConstructors())
                .filter(Surface::isOffered)
                .forEach(constructor -> lines.add(name + " new" + parameters(constructor)));
        Stream.of(type.getDeclaredMethods())
                .filter(Surface::isOffered)
                .forEach(
                        method -> lines.add(name + member(method, method.getGenericReturnType()) + parameters(method)));
    }

    private static String member(Member member, Type type) {
        return (Modifier.isStatic(member.getModifiers()) ? " static " : " ") + type.getTypeName() + " "
                + member.getName();
    }

    private static String parameters(Executable call) {
        return Arrays.toString(Stream.of(call.getGenericParameterTypes())
                        .map(Type::getTypeName)
                        .toArray())
                + (call.isVarArgs() ? "..." : "")
                + (call.getExceptionTypes().length == 0 ? "" : " throws " + Arrays.toString(call.getExceptionTypes()));
    }

    private void command(CommandSpec command) {
        String name = "command " + command.qualifiedName();
        List<String> demanded = command.args().stream()
                .filter(ArgSpec::required)
                .map(arg -> arg instanceof OptionSpec option ? option.longestName() : "argument")
                .sorted()
                .toList();
        lines.add(name + " demands " + demanded);
        for (OptionSpec option : command.options()) {
            String value = option.arity().max() == 0 ? "" : " VALUE";
            Stream.of(option.names()).forEach(flag -> lines.add(name + " " + flag + value));
        }
        command.positionalParameters().forEach(argument -> lines.add(name + " argument " + argument.index()));
        command.usageMessage().exitCodeList().keySet().forEach(code -> lines.add(name + " exit " + code));
        command.subcommands().values().forEach(inner -> command(inner.getCommandSpec()));
    }
}
