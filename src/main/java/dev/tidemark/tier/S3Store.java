package dev.tidemark.tier;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.runtime.BlockingCalls;
import dev.tidemark.runtime.Clock;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;
import javax.net.ssl.TrustManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.ApiCallTimeoutException;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.ContentStreamProvider;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.DefaultAwsRegionProviderChain;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * An object store in a bucket of S3, or of a compatible service. A call times out only when no bytes have moved for
 * some time, so a slow connection doesn't fail it. Credentials come from the usual sources of AWS: the environment,
 * {@code ~/.aws}, or the machine's role.
 *
 * <p>This is the only class that uses the AWS SDK. The SDK adds 9 MB, but it keeps up with the changing logins of
 * machines and containers.
 */
final class S3Store implements ObjectStore {
    private static final Logger LOG = LoggerFactory.getLogger(S3Store.class);

    /** Longest time in which no byte of a request or its response may move. */
    private static final Duration SILENCE_MAX = Duration.ofSeconds(20);

    private static final int TRIES_MAX = 3;

    /**
     * Time limits for the first attempts of a request below {@link TierOwner#OWNERS}. Appends may wait for these small
     * requests, and a repeat is usually quicker than one that hangs. The last attempt has the usual limits.
     */
    private static final List<Duration> URGENT_LIMITS = List.of(Duration.ofSeconds(2), Duration.ofSeconds(4));
    /** The JDK's property for the number of unused connections that it keeps for each host, 5 by default. It is read once. */
    private static final String KEPT_CONNECTIONS = "http.maxConnections";

    private static final Duration CONNECT_MAX = Duration.ofSeconds(5);
    /** Maximum number of objects in one page of a listing. */
    private static final int LISTED_MAX = 1_000;

    /**
     * One client for each service and socket timeout. Clients are shared, because each has its own threads and credentials, and a node
     * opens stores whenever it gets a shard.
     */
    private static final Map<String, S3Client> CLIENTS = new ConcurrentHashMap<>();

    private static final Map<String, DefaultCredentialsProvider> LOGINS = new ConcurrentHashMap<>();

    /**
     * The buckets that keep versions: their last deletion only added a delete marker. Shared by all stores of the
     * process.
     */
    private static final Set<String> VERSIONED = ConcurrentHashMap.newKeySet();

    private final StoreUrl url;
    private final Duration silenceMax;

    /** Doesn't block: the first call creates the client. */
    S3Store(StoreUrl url) {
        this(url, SILENCE_MAX);
    }

    S3Store(StoreUrl url, Duration silenceMax) {
        this.url = url;
        this.silenceMax = silenceMax;
    }

    @Override
    public void prepare() {
        try {
            var unused = client(silenceMax);
            URGENT_LIMITS.forEach(this::client);
        } catch (RuntimeException metAgainByTheFirstRequest) {
            // The first request fails in the same way, and reports the cause.
        }
    }

    /** @param silence the SDK's own time limits don't end the read of a response's body, so each limit needs a client with that socket timeout */
    @CanIgnoreReturnValue
    private S3Client client(Duration silence) {
        BlockingCalls.check();
        String service = url.region() + " " + url.endpoint() + " " + url.pathStyle() + " " + url.ca();
        return CLIENTS.computeIfAbsent(
                service + " " + silence,
                key -> newClient(
                        silence,
                        LOGINS.computeIfAbsent(
                                service,
                                same -> DefaultCredentialsProvider.builder().build())));
    }

    private S3Client newClient(Duration silence, DefaultCredentialsProvider login) {
        System.getProperties().putIfAbsent(KEPT_CONNECTIONS, Integer.toString(2 * ParallelRequests.THREADS));
        S3ClientBuilder builder = S3Client.builder()
                .region(region())
                .httpClient(new SilenceLimit(newHttpClient(silence), silence, Clock.system()))
                .credentialsProvider(login)
                // Stores other than S3 itself refuse the newer checksums. All accept Content-MD5.
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                .forcePathStyle(url.pathStyle())
                .overrideConfiguration(calls -> calls.retryStrategy(retries -> retries.maxAttempts(TRIES_MAX)));
        if (url.endpoint() != null) {
            builder.endpointOverride(url.endpoint());
        }
        return builder.build();
    }

    private SdkHttpClient newHttpClient(Duration silence) {
        UrlConnectionHttpClient.Builder http =
                UrlConnectionHttpClient.builder().connectionTimeout(CONNECT_MAX).socketTimeout(silence);
        if (url.ca() != null) {
            try {
                TrustManager[] trust = TrustedCertificates.trusting(url.ca());
                http.tlsTrustManagersProvider(() -> trust);
            } catch (IOException e) {
                throw new UncheckedIOException(e.getMessage(), e);
            }
        }
        return http.build();
    }

    static boolean keepsVersions(StoreUrl url) {
        return VERSIONED.contains(url.serviceAndBucket());
    }

    /**
     * The region of the URL or of the environment. Most other services have no regions, and accept {@code us-east-1} in
     * a signature.
     */
    private Region region() {
        if (url.region() != null) {
            return Region.of(url.region());
        }
        try {
            return new DefaultAwsRegionProviderChain().getRegion();
        } catch (SdkException none) {
            if (url.endpoint() == null) {
                throw SdkClientException.create("it has no region; add ?region=… to the URL, or set AWS_REGION");
            }
            return Region.US_EAST_1;
        }
    }

    private <T> T call(String what, Function<S3Client, T> call) throws IOException {
        try {
            return call.apply(client(silenceMax));
        } catch (S3Exception e) {
            String request = url + " refuses to " + what;
            String response = (e.statusCode() + " " + code(e)).trim();
            throw isTemporary(e) ? new IOException(request + ": " + response, e) : new Refused(request, response, e);
        } catch (SdkException | UncheckedIOException e) {
            throw new IOException(url + " can't be asked to " + what + ": " + e.getMessage(), e);
        }
    }

    /** Sends a request for an object or a folder. The second argument of {@code call} limits the attempt's time. */
    private <T> T call(String what, String name, BiFunction<S3Client, AwsRequestOverrideConfiguration, T> call)
            throws IOException {
        return call(what, client -> {
            for (Duration limit : name.startsWith(TierOwner.OWNERS) ? URGENT_LIMITS : List.<Duration>of()) {
                try {
                    return call.apply(
                            client(limit),
                            AwsRequestOverrideConfiguration.builder()
                                    .apiCallTimeout(limit)
                                    .build());
                } catch (ApiCallTimeoutException slow) {
                    LOG.debug("{} is asked again to {}", url, what, slow);
                }
            }
            return call.apply(client, AwsRequestOverrideConfiguration.builder().build());
        });
    }

    private static String code(S3Exception e) {
        return e.awsErrorDetails() == null
                ? ""
                : Objects.requireNonNullElse(e.awsErrorDetails().errorCode(), "");
    }

    /**
     * True if the error may be temporary, so that a later retry can succeed. 501 means "not implemented", which stays.
     */
    private static boolean isTemporary(S3Exception e) {
        int status = e.statusCode();
        return (status >= 500 && status != 501)
                || status == 408
                || e.isThrottlingException()
                || code(e).equals("RequestTimeout");
    }

    @Override
    public void put(String name, Path content) throws IOException {
        String md5 = StoreUrl.md5(content);
        var unused = call(
                "store " + name,
                name,
                (client, limit) -> client.putObject(
                        object -> object.bucket(url.bucket())
                                .overrideConfiguration(limit)
                                .key(url.prefix() + name)
                                .contentMD5(md5),
                        RequestBody.fromFile(content)));
    }

    /**
     * Copies inside the service if both stores belong to the same one. Otherwise, or if the service refuses, the bytes
     * pass through this machine.
     */
    @Override
    public void copy(ObjectStore from, Stored object, String name, Path scratch) throws IOException {
        if (!(from instanceof S3Store other && url.hasServiceOf(other.url) && copiedInside(other.url, object, name))) {
            ObjectStore.super.copy(from, object, name, scratch);
        }
    }

    private boolean copiedInside(StoreUrl from, Stored object, String name) throws IOException {
        try {
            var result = call(
                            "copy to " + name,
                            client -> client.copyObject(copy -> copy.sourceBucket(from.bucket())
                                    .sourceKey(from.prefix() + object.name())
                                    .destinationBucket(url.bucket())
                                    .destinationKey(url.prefix() + name)))
                    .copyObjectResult();
            if (result != null && result.eTag() != null) {
                return true;
            }
            // A service that can't copy has treated the request as a put, and stored its empty body.
            delete(name);
            return false;
        } catch (Refused e) {
            return false;
        }
    }

    @Override
    public byte[] get(String name, long from, int length) throws IOException {
        if (length == 0) {
            return new byte[0];
        }
        byte[] bytes = call(
                "give " + name,
                name,
                (client, limit) -> client.getObjectAsBytes(object -> object.bucket(url.bucket())
                                .overrideConfiguration(limit)
                                .key(url.prefix() + name)
                                .range("bytes=" + from + "-" + (from + length - 1)))
                        .asByteArrayUnsafe());
        if (bytes.length != length) {
            throw bytes.length < length
                    ? new IOException(name + " ends before byte " + (from + length))
                    : new Refused(url + " refuses to give a part of " + name, "it gives the whole object", null);
        }
        return bytes;
    }

    @Override
    public List<Stored> list(String prefix) throws IOException {
        List<Stored> objects = new ArrayList<>();
        String token = null;
        boolean more = true;
        // Where many objects were deleted, a page may be empty although more follow.
        while (more) {
            String from = token;
            ListObjectsV2Response page = call(
                    "list " + prefix,
                    prefix,
                    (client, limit) -> client.listObjectsV2(query -> query.bucket(url.bucket())
                            .overrideConfiguration(limit)
                            .prefix(url.prefix() + prefix)
                            .continuationToken(from)
                            .maxKeys(LISTED_MAX)));
            page.contents()
                    .forEach(object -> objects.add(
                            new Stored(object.key().substring(url.prefix().length()), object.size())));
            token = page.nextContinuationToken();
            more = Boolean.TRUE.equals(page.isTruncated());
            if (more && token == null) {
                throw new IOException(url + " lists only a part of " + prefix);
            }
        }
        // Not every store sorts. Some list their directories as objects.
        objects.removeIf(object -> object.name().endsWith("/") || ObjectStore.isForeign(object.name()));
        objects.sort(Comparator.comparing(Stored::name));
        return objects;
    }

    @Override
    public void delete(String name) throws IOException {
        var unused = call("delete " + name, name, (client, limit) -> {
            try {
                Boolean isHidden = client.deleteObject(object -> object.bucket(url.bucket())
                                .overrideConfiguration(limit)
                                .key(url.prefix() + name))
                        .deleteMarker();
                // A bucket with versions only hides the object, and says so in its response. Remember that for the
                // warning in health. The returned value is unused.
                return Boolean.TRUE.equals(isHidden)
                        ? VERSIONED.add(url.serviceAndBucket())
                        : VERSIONED.remove(url.serviceAndBucket());
            } catch (S3Exception e) {
                // Google Cloud Storage responds with 404 if the object is gone already.
                if (e.statusCode() == 404 && !code(e).equals("NoSuchBucket")) {
                    return false;
                }
                throw e;
            }
        });
    }

    @Override
    public String toString() {
        return url.toString();
    }

    /**
     * Aborts a request whose body the store has stopped reading. An upload that makes progress may take any time. The
     * socket's own timeout does this for responses, but doesn't cover writes. Any thread.
     */
    private static final class SilenceLimit implements SdkHttpClient {
        private final SdkHttpClient client;
        private final long silenceNsMax;
        private final Clock clock;

        SilenceLimit(SdkHttpClient client, Duration silenceMax, Clock clock) {
            this.client = client;
            this.silenceNsMax = silenceMax.toNanos();
            this.clock = clock;
        }

        @Override
        public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
            return request.contentStreamProvider()
                    .<ExecutableHttpRequest>map(body -> new Upload(request, body))
                    .orElseGet(() -> client.prepareRequest(request));
        }

        @Override
        public void close() {
            client.close();
        }

        /** A request with a body. */
        private final class Upload implements ExecutableHttpRequest {
            private final ExecutableHttpRequest request;
            private volatile long movedNs;
            private volatile boolean ended;
            private volatile boolean silent;
            /** A timer that fails when the next check is due. Completing the future cancels it. */
            private volatile CompletableFuture<Boolean> alarm = new CompletableFuture<>();

            Upload(HttpExecuteRequest plain, ContentStreamProvider body) {
                request = client.prepareRequest(HttpExecuteRequest.builder()
                        .request(plain.httpRequest())
                        .contentStreamProvider(() -> watched(body.newStream()))
                        .build());
            }

            private InputStream watched(InputStream body) {
                return new FilterInputStream(body) {
                    @Override
                    public int read(byte[] into, int from, int length) throws IOException {
                        movedNs = clock.monotonicNs();
                        return super.read(into, from, length);
                    }
                };
            }

            @Override
            public HttpExecuteResponse call() throws IOException {
                movedNs = clock.monotonicNs();
                check();
                try {
                    return request.call();
                } catch (IOException | RuntimeException e) {
                    if (silent) {
                        throw new SocketTimeoutException(
                                "it has taken nothing for " + TimeUnit.NANOSECONDS.toSeconds(silenceNsMax) + " s");
                    }
                    throw e;
                } finally {
                    ended = true;
                    alarm.complete(true);
                }
            }

            /** Aborts the request if its body hasn't moved for the whole limit. Otherwise schedules the next check. */
            private void check() {
                long leftNs = silenceNsMax - (clock.monotonicNs() - movedNs);
                if (ended) {
                    return;
                }
                if (leftNs <= 0) {
                    silent = true;
                    abort();
                    return;
                }
                // Closing a TLS connection can block, so that doesn't happen on the JDK's timer thread.
                Executor aside = task -> new Thread(task, "tidemark-tier-silence").start();
                alarm = new CompletableFuture<Boolean>().orTimeout(leftNs, TimeUnit.NANOSECONDS);
                var unused = alarm.exceptionallyAsync(
                        due -> {
                            check();
                            return false;
                        },
                        aside);
            }

            @Override
            public void abort() {
                request.abort();
            }
        }
    }
}
