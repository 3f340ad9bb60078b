package dev.tidemark.client;

import dev.tidemark.client.wire.JsonFields;
import java.util.Iterator;
import java.util.List;
import java.util.Spliterators;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/** Iterates over a list that the server returns in pages. Holds one page at a time. Not thread-safe. */
final class Pages<T> extends Spliterators.AbstractSpliterator<T> {
    private final Function<@Nullable String, JsonFields> fetch;
    private final Function<JsonFields, List<T>> itemsOf;
    private final Function<JsonFields, @Nullable String> nextOf;
    private Iterator<T> items;
    private @Nullable String next;

    private Pages(
            Function<@Nullable String, JsonFields> fetch,
            Function<JsonFields, List<T>> itemsOf,
            Function<JsonFields, @Nullable String> nextOf) {
        super(Long.MAX_VALUE, ORDERED | NONNULL);
        this.fetch = fetch;
        this.itemsOf = itemsOf;
        this.nextOf = nextOf;
        items = fetchPage();
    }

    /**
     * Fetches the first page now, and the others when they are reached.
     *
     * @param fetch gets the {@code next} of the page before; null for the first page
     * @param field the member of a page that has the items
     */
    static <T> Stream<T> of(Function<@Nullable String, JsonFields> fetch, String field, Function<JsonFields, T> item) {
        return of(
                fetch,
                page -> {
                    if (!page.has(field)) {
                        throw new JsonFields.Malformed("it has no '" + field + "'");
                    }
                    return page.objects(field).stream().map(item).toList();
                },
                page -> page.text("next"));
    }

    static <T> Stream<T> of(
            Function<@Nullable String, JsonFields> fetch,
            Function<JsonFields, List<T>> itemsOf,
            Function<JsonFields, @Nullable String> nextOf) {
        return StreamSupport.stream(new Pages<>(fetch, itemsOf, nextOf), false);
    }

    private Iterator<T> fetchPage() {
        return TidemarkException.parsing("the answer isn't Tidemark's", () -> {
            JsonFields page = fetch.apply(next);
            next = nextOf.apply(page);
            return itemsOf.apply(page).iterator();
        });
    }

    @Override
    public boolean tryAdvance(Consumer<? super T> action) {
        while (!items.hasNext()) {
            if (next == null) {
                return false;
            }
            items = fetchPage();
        }
        action.accept(items.next());
        return true;
    }
}
