package dev.tidemark.loadtest.compare;

import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.report.Report;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.jar.JarFile;

/** Prints the report of a run, and writes it to the files of results. */
record Output(CompareOptions options, String machine, String command) {

    /** The title, and the machine, events and command under it. */
    String head(String title) throws IOException {
        return "## " + title + "\n\n" + head();
    }

    String head() throws IOException {
        return machine + ", appendfsync " + options.fsyncs().get(0) + ". " + options.aboutPayloads()
                + options.aboutFlags() + "\n\n```\n" + command + "\n```\n";
    }

    /** Prints the report, and writes it if that is wanted. */
    void finish(String report) throws IOException {
        finishAs(options.part(), report);
    }

    /** The same for one of a run's several sections, which can be measured singly. */
    void finish(String section, String report) throws IOException {
        finishAs(options.part() + ": " + section, report);
    }

    private void finishAs(String name, String report) throws IOException {
        System.out.println("\n" + report);
        if (options.write()) {
            write(name, report);
        }
    }

    void write(String name, String part) throws IOException {
        new ResultsFile(options.results()).write(name, part);
        System.out.println("written: " + options.results());
        Optional<Section> section = Section.of(name);
        if (section.isPresent() && options.results().equals(ResultsFile.REPORTS)) {
            publish(name, section.get(), new Report(part));
        }
    }

    private void publish(String name, Section section, Report report) throws IOException {
        List<String> lacking = section.lacking(report);
        if (!lacking.isEmpty()) {
            System.err.println("not written: " + ResultsFile.PAGE + ", because this run didn't measure " + lacking);
            return;
        }
        try (JarFile jar = new JarFile(options.jar().toFile())) {
            String release = Objects.requireNonNullElse(
                    jar.getManifest().getMainAttributes().getValue("Implementation-Version"), "of an unknown release");
            new ResultsFile(ResultsFile.PAGE).change(page -> section.into(page, name, report, release, machine));
        }
        System.out.println("written: " + ResultsFile.PAGE);
    }
}
