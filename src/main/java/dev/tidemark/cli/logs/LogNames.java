package dev.tidemark.cli.logs;

import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The names that the rotated files of a log may have. A name alone never shows that a file belongs to the log. */
final class LogNames {
    private static final String GZIP = ".gz";
    private static final String DATE = "(\\d{6,}|\\d{4}[-._]\\d\\d|\\d\\d[-._]\\d\\d[-._]\\d{4})[-._:T\\d]*Z?";
    private static final Set<String> PACKED = Set.of(GZIP, ".bz2", ".xz", ".lzma", ".zst", ".lz4", ".zip", ".Z");
    private static final Pattern YEAR_FIRST = Pattern.compile("[-._]20\\d\\d[-._]?[01]\\d[-._]?[0-3]\\d");
    private static final Pattern NUMBER = Pattern.compile("\\.(\\d{1,5})(\\.\\D\\w*)*$");
    private static final Pattern DIGITS = Pattern.compile("\\d+");

    private final String log;
    private final Pattern possible;
    private final Pattern usual;
    private final Pattern dated;

    /** @param log name of the newest file */
    LogNames(String log) {
        this.log = log;
        int dot = log.lastIndexOf('.') > 0 ? log.lastIndexOf('.') : log.length();
        String name = Pattern.quote(log);
        String stem = Pattern.quote(log.substring(0, dot));
        String ending = Pattern.quote(log.substring(dot));
        possible = Pattern.compile(name + "[-._].+|" + stem + "[-._]\\d.*" + ending);
        usual = Pattern.compile(name + "(\\.\\d+|[-._]" + DATE + ")");
        dated = Pattern.compile(stem + "[-._](?!\\d{6,7}\\D)" + DATE + ending);
    }

    /** True for app.log.1, app.log.old, app-2.log and the like, also compressed. Such a file is read if it holds the follower's position. */
    boolean mayBeRotated(String name) {
        return !name.endsWith(".tidemark") && (possible.matcher(unpacked(name)).matches() || name.equals(log + GZIP));
    }

    /** True for app.log.1 and app.log-20261224: names that no other program's log has. */
    boolean isUsual(String name) {
        return usual.matcher(unpacked(name)).matches();
    }

    /** True for app-2026-12-24.log. */
    boolean isDated(String name) {
        return dated.matcher(unpacked(name)).matches();
    }

    /** True if the name differs from that of the log only in its numbers. */
    boolean isLikeTheLog(String name) {
        return isAlike(name, log);
    }

    /** True if two names differ only in their numbers, and in being compressed. A date isn't like a small number. */
    static boolean isAlike(String one, String other) {
        return form(one).equals(form(other));
    }

    private static String form(String name) {
        return DIGITS.matcher(unpacked(name))
                .replaceAll(digits -> digits.group().length() < 6 ? "/number" : "/date");
    }

    static String unpacked(String name) {
        int dot = name.lastIndexOf('.');
        return dot >= 0 && PACKED.contains(name.substring(dot)) ? name.substring(0, dot) : name;
    }

    static boolean isGzip(String name) {
        return name.endsWith(GZIP);
    }

    /** True for a file that is compressed with something else than gzip. */
    static boolean isOpaque(String name) {
        return !isGzip(name) && !unpacked(name).equals(name);
    }

    /** Sorts files by the dates in their names if all have one, because compressing may renew a file's time. Otherwise by that time. */
    static List<LogFile> oldestFirst(List<LogFile> files) {
        boolean byName = files.stream()
                .allMatch(file -> YEAR_FIRST.matcher(file.name()).find()
                        && isAlike(file.name(), files.get(0).name()));
        Comparator<LogFile> names = Comparator.comparing(file -> padded(file.name()));
        Comparator<LogFile> times = Comparator.comparingLong(LogFile::modifiedUs)
                .thenComparing(file -> -number(file.name()))
                .thenComparing(names);
        return files.stream().sorted(byName ? names : times).toList();
    }

    /** Pads all numbers to one length, so that part 10 of a day sorts after part 9. */
    private static String padded(String name) {
        return DIGITS.matcher(unpacked(name))
                .replaceAll(digits -> "0".repeat(Math.max(0, 20 - digits.group().length())) + digits.group());
    }

    /** The 2 of app.log.2, which is older than app.log.1; 0 if there is none. */
    static int number(String name) {
        Matcher number = NUMBER.matcher(name);
        return number.find() ? Integer.parseInt(number.group(1)) : 0;
    }
}
