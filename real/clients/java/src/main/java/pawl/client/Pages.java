package pawl.client;

import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.function.Supplier;

/** Iterates over the pages that `fetch` returns, until one is null. */
final class Pages<T> implements Iterator<T> {
    private final Supplier<List<T>> fetch;
    /** Null after the last. */
    private Iterator<T> page = Collections.emptyIterator();

    Pages(Supplier<List<T>> fetch) {
        this.fetch = fetch;
    }

    @Override
    public boolean hasNext() {
        while (page != null && !page.hasNext()) {
            List<T> next = fetch.get();
            page = next == null ? null : next.iterator();
        }
        return page != null;
    }

    @Override
    public T next() {
        if (!hasNext()) {
            throw new NoSuchElementException();
        }
        return page.next();
    }
}
