package pawl.client;

import java.net.http.HttpResponse.BodySubscriber;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;

/** Reads a body as `source` does, but the HTTP client learns of its end only when `end` completes. */
record BodyReader(BodySubscriber<?> source, CompletionStage<Void> end) implements BodySubscriber<Void> {
    @Override
    public CompletionStage<Void> getBody() {
        return end;
    }

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
        source.onSubscribe(subscription);
    }

    @Override
    public void onNext(List<ByteBuffer> bytes) {
        source.onNext(bytes);
    }

    @Override
    public void onError(Throwable error) {
        source.onError(error);
    }

    @Override
    public void onComplete() {
        source.onComplete();
    }
}
