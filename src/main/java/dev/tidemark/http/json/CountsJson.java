package dev.tidemark.http.json;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.event.filter.Measure;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.search.Buckets;
import dev.tidemark.search.Buckets.Bucket;
import dev.tidemark.search.ScanCount;
import dev.tidemark.search.Stats;
import dev.tidemark.search.Tally;
import java.math.BigDecimal;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The responses of {@code GET …/counts}. */
public final class CountsJson {
    /** A number with more zeros than this is written with an exponent. */
    private static final int PLAIN_ZEROS_MAX = 30;

    private CountsJson() {}

    /** The response of a count without a filter, a value or keys. */
    public static JsonOut of(StreamName name, Buckets buckets) {
        List<Bucket> all = buckets.all();
        JsonOut json = head(
                name,
                buckets,
                all.stream().allMatch(Bucket::exact),
                all.stream().allMatch(Bucket::complete));
        for (int i = 0; i < all.size(); i++) {
            bucket(all.get(i), all.get(i).events(), all.get(i).exact(), json.ascii(i == 0 ? "" : ","))
                    .ascii("}");
        }
        return json.ascii("]}");
    }

    /** @param hint see {@link dev.tidemark.search.CopyPaths#hint} */
    public static JsonOut of(StreamName name, Measure measure, ScanCount.Counted counted, @Nullable String hint) {
        List<Bucket> all = counted.buckets().all();
        boolean isWhole = counted.next() == null && all.stream().allMatch(Bucket::complete);
        JsonOut json = head(name, counted.buckets(), isWhole, isWhole);
        for (int i = 0; i < all.size(); i++) {
            Bucket bucket = all.get(i);
            Stats stats = counted.tally().of(i);
            bucket(
                    bucket,
                    stats.events(),
                    bucket.complete() && counted.isFinished(bucket.fromMs()),
                    json.ascii(i == 0 ? "" : ","));
            value(measure, stats, json);
            if (measure.hasKey()) {
                groups(measure, counted.tally().groups(i), json);
            }
            json.ascii("}");
        }
        json.ascii("],\"next\":").ascii(counted.next() == null ? "null" : "\"" + counted.next() + "\"");
        SearchJson.searched(counted.searchedEvents(), counted.tally().incomparable(), counted.reached(), json);
        if (hint != null) {
            json.ascii(",\"hint\":").string(hint);
        }
        return json.ascii("}");
    }

    private static JsonOut head(StreamName name, Buckets buckets, boolean exact, boolean complete) {
        JsonOut json = new JsonOut(8 << 10).ascii("{\"stream\":").string(name.value());
        json.ascii(",\"from\":").number(buckets.fromMs());
        json.ascii(",\"to\":").number(buckets.toMs());
        json.ascii(",\"step_ms\":").number(buckets.stepMs());
        json.ascii(",\"exact\":").bool(exact);
        return json.ascii(",\"complete\":").bool(complete).ascii(",\"buckets\":[");
    }

    @CanIgnoreReturnValue
    private static JsonOut bucket(Bucket bucket, long events, boolean exact, JsonOut json) {
        json.ascii("{\"from\":").number(bucket.fromMs()).ascii(",\"events\":").number(events);
        return json.ascii(",\"exact\":").bool(exact).ascii(",\"complete\":").bool(bucket.complete());
    }

    private static void groups(Measure measure, List<Tally.Group> groups, JsonOut json) {
        json.ascii(",\"groups\":[");
        for (int i = 0; i < groups.size(); i++) {
            String key = groups.get(i).key();
            json.ascii(i == 0 ? "{\"key\":" : ",{\"key\":");
            (key == null ? json.ascii("null") : json.string(key))
                    .ascii(",\"events\":")
                    .number(groups.get(i).stats().events());
            value(measure, groups.get(i).stats(), json);
            json.ascii("}");
        }
        json.ascii("]");
    }

    private static void value(Measure measure, Stats stats, JsonOut json) {
        if (measure.hasValue()) {
            json.ascii(",\"value\":{\"count\":")
                    .number(stats.count())
                    .ascii(",\"sum\":")
                    .ascii(text(stats.sum()));
            json.ascii(",\"min\":")
                    .ascii(text(stats.min()))
                    .ascii(",\"max\":")
                    .ascii(text(stats.max()))
                    .ascii("}");
        }
    }

    private static String text(@Nullable BigDecimal number) {
        if (number == null) {
            return "null";
        }
        BigDecimal shortest = number.scale() == 0 ? number : number.stripTrailingZeros();
        boolean isPlain =
                -shortest.scale() <= PLAIN_ZEROS_MAX && shortest.scale() - shortest.precision() <= PLAIN_ZEROS_MAX;
        return isPlain ? shortest.toPlainString() : shortest.toString();
    }
}
