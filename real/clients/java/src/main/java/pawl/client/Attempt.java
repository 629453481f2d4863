package pawl.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodySubscriber;
import java.net.http.HttpResponse.BodySubscribers;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicBoolean;

/** One HTTP request to one node. */
final class Attempt {
    static final ObjectMapper JSON = new ObjectMapper();
    /** What the other ports of pawld send. An HTTP status would prove nothing, since a load balancer can send any. */
    private static final Map<String, String> OTHER_PORTS = Map.of(
        "\4\0\0\0\0\0", "a gRPC port",
        "-ERR Protocol", "a Redis port",
        "{\"error\":\"Not Found\",\"code\":5,\"message\":\"Not Found\"}", "an etcd port",
        "not found; use /livez", "the monitoring port",
        "only GET and HEAD are served", "the monitoring port",
        "pawl: this is the port of --peer", "the peer port");

    /** It has a reply or a failure. `hasResponse`: that came from pawl. `wasSent`: the node may have the request. */
    record Result(ObjectNode reply, PawlException failure, boolean hasResponse, boolean wasSent) {
        static Result unanswered(PawlException failure) {
            return new Result(null, failure, false, false);
        }
    }

    private record Response(HttpResponse.ResponseInfo head, byte[] body) {}

    private final Nodes.Target target;
    private final Call call;
    /** Cancelling it ends the request. */
    private final CompletableFuture<Response> response = new CompletableFuture<>();
    /** Null unless the call expects a stream. */
    private final EventStream events;
    /** Set when the body begins to leave, or to keep it from doing so. */
    private final AtomicBoolean isBodyClaimed = new AtomicBoolean();

    Attempt(Nodes.Target target, Call call) {
        this.target = target;
        this.call = call;
        events = call.stream == null ? null : new EventStream(target, response);
    }

    CompletableFuture<Result> start(Deadline deadline, long timeoutNanos) {
        HttpRequest request = request();
        Signal arrived = events == null ? new Signal() : events.arrived();
        CompletableFuture<Void> waiting = deadline.when(arrived, timeoutNanos);
        response.whenComplete((whole, failure) -> waiting.complete(null));
        CompletableFuture<Result> result = waiting.thenApply(ended -> conclude());
        if (target.needsResolver()) {
            target.node().endpoint().sender.execute(() -> send(request));
        } else {
            send(request);
        }
        return result;
    }

    private void send(HttpRequest request) {
        if (response.isDone()) {
            return;
        }
        var end = new CompletableFuture<Void>();
        CompletableFuture<HttpResponse<Void>> sent =
            Futures.attempt(() -> target.http().sendAsync(request, head -> new BodyReader(bodyOf(head), end)));
        sent.whenComplete((ignored, failure) -> {
            if (failure != null) {
                response.completeExceptionally(failure);
            }
        });
        // The JDK would complete its future on the common pool, which on two processors starts a thread for each task.
        // It skips that for a future that is already complete, so this completes it before the JDK sees the body end.
        // Cancelling that future itself would fail the request first. Any future derived from it can cancel too.
        response.whenComplete((whole, failure) -> {
            sent.complete(null);
            if (failure == null) {
                end.complete(null);
            } else {
                sent.newIncompleteFuture().cancel(true);
                end.completeExceptionally(failure);
            }
        });
    }

    private BodySubscriber<byte[]> bodyOf(HttpResponse.ResponseInfo head) {
        target.mark().observe(head.headers());
        BodySubscriber<byte[]> body = events != null && head.statusCode() == 200
            ? BodySubscribers.fromSubscriber(events, it -> new byte[0])
            : BodySubscribers.ofByteArray();
        body.getBody().whenComplete((bytes, failure) -> {
            if (failure == null) {
                response.complete(new Response(head, bytes));
            } else {
                response.completeExceptionally(failure);
            }
        });
        return body;
    }

    private Result conclude() {
        Result result;
        try {
            if (events != null && events.hasEvent()) {
                result = events.take();
            } else if (response.isDone()) {
                result = read(response.join());
            } else {
                result = failed(new PawlException(ErrorCode.TIMED_OUT, target + " did not respond in time"));
            }
        } catch (CompletionException failure) {
            result = failed(connectionFailure(target, String.valueOf(failure.getCause()), failure.getCause()));
        }
        if (events != null && result.failure() == null) {
            call.stream.accept(events);
        } else if (!response.isDone()) {
            response.cancel(true);
        }
        return result;
    }

    static PawlException connectionFailure(Nodes.Target target, String text, Throwable cause) {
        for (var port : OTHER_PORTS.entrySet()) {
            if (text.contains(port.getKey())) {
                return new PawlException(ErrorCode.UNSUPPORTED,
                    "wrong port: " + target + " is " + port.getValue() + "; use the address of pawld's --rest");
            }
        }
        String shown = text.substring(0, Math.min(text.length(), 200)).replaceAll("\\p{Cntrl}", "?");
        return new PawlException(ErrorCode.UNREACHABLE, "no response from the REST port at " + target + ": " + shown,
            cause);
    }

    private Result failed(PawlException failure) {
        boolean wasSent = isBodyClaimed.getAndSet(true) || call.body == null;
        return new Result(null, failure, false, wasSent && failure.code() != ErrorCode.UNSUPPORTED);
    }

    private Result read(Response whole) {
        HttpResponse.ResponseInfo head = whole.head();
        JsonNode body;
        try {
            body = JSON.readTree(whole.body());
        } catch (IOException notJson) {
            body = JSON.missingNode();
        }
        boolean isJson = head.headers().firstValue("Content-Type").orElse("").startsWith("application/json");
        if (isJson && head.statusCode() == 200 && body instanceof ObjectNode reply && call.stream == null) {
            return new Result(reply, null, true, true);
        }
        PawlException refusal = PawlException.parse(body);
        if (refusal == null) {
            String text = new String(whole.body(), StandardCharsets.UTF_8);
            return failed(connectionFailure(target, "HTTP status " + head.statusCode() + " " + text, null));
        }
        // A missing key and a false condition are HTTP errors that contain an ordinary result.
        return body.path("response") instanceof ObjectNode reply
            ? new Result(reply, null, true, true) : new Result(null, refusal, true, true);
    }

    private HttpRequest request() {
        var request = HttpRequest.newBuilder(URI.create(target.url() + call.target()))
            .header("Accept", "application/json")
            .method(call.method, call.body == null ? BodyPublishers.noBody() : new Body());
        if (target.authorization() != null) {
            request.header("Authorization", target.authorization());
        }
        target.mark().addTo(request);
        return request.build();
    }

    /** A write cannot take effect without its body, so this tells whether it was sent. */
    private final class Body implements HttpRequest.BodyPublisher {
        @Override
        public long contentLength() {
            // An empty body is chunked, or the head alone would be the whole request.
            return call.body.length == 0 ? -1 : call.body.length;
        }

        @Override
        public void subscribe(Flow.Subscriber<? super ByteBuffer> subscriber) {
            HttpRequest.BodyPublisher bytes = !isBodyClaimed.getAndSet(true) ? BodyPublishers.ofByteArray(call.body)
                : BodyPublishers.ofInputStream(() -> null);
            // The second one fails the request.
            bytes.subscribe(subscriber);
        }
    }
}
