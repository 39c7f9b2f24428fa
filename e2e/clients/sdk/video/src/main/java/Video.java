import com.amazonaws.auth.AWSStaticCredentialsProvider;
import com.amazonaws.auth.BasicAWSCredentials;
import com.amazonaws.client.builder.AwsClientBuilder.EndpointConfiguration;
import com.amazonaws.kinesisvideo.parser.ebml.InputStreamParserByteSource;
import com.amazonaws.kinesisvideo.parser.mkv.StreamingMkvReader;
import com.amazonaws.kinesisvideo.parser.utilities.FragmentMetadataVisitor;
import com.amazonaws.services.kinesisvideo.AmazonKinesisVideo;
import com.amazonaws.services.kinesisvideo.AmazonKinesisVideoClientBuilder;
import com.amazonaws.services.kinesisvideo.AmazonKinesisVideoMediaClientBuilder;
import com.amazonaws.services.kinesisvideo.AmazonKinesisVideoPutMediaClient;
import com.amazonaws.services.kinesisvideo.PutMediaAckResponseHandler;
import com.amazonaws.services.kinesisvideo.model.APIName;
import com.amazonaws.services.kinesisvideo.model.AckEvent;
import com.amazonaws.services.kinesisvideo.model.AckEventType;
import com.amazonaws.services.kinesisvideo.model.CreateStreamRequest;
import com.amazonaws.services.kinesisvideo.model.FragmentTimecodeType;
import com.amazonaws.services.kinesisvideo.model.GetDataEndpointRequest;
import com.amazonaws.services.kinesisvideo.model.GetMediaRequest;
import com.amazonaws.services.kinesisvideo.model.PutMediaRequest;
import com.amazonaws.services.kinesisvideo.model.StartSelector;
import com.amazonaws.services.kinesisvideo.model.StartSelectorType;
import java.io.FileInputStream;
import java.io.InputStream;
import java.net.URI;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Date;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Sends a Matroska file with PutMedia, and reads it back with AWS's parser library.
 *
 * <p>Video ENDPOINT FILE FRAGMENTS
 */
public final class Video {
  private static final String REGION = "us-west-2";
  private static final String STREAM = "gate";

  public static void main(String[] args) throws Exception {
    var endpoint = new EndpointConfiguration(args[0], REGION);
    int fragments = Integer.parseInt(args[2]);
    var credentials = new AWSStaticCredentialsProvider(new BasicAWSCredentials("any", "any"));
    AmazonKinesisVideo control =
        AmazonKinesisVideoClientBuilder.standard()
            .withEndpointConfiguration(endpoint)
            .withCredentials(credentials)
            .build();
    control.createStream(
        new CreateStreamRequest().withStreamName(STREAM).withDataRetentionInHours(1));
    String data =
        control
            .getDataEndpoint(
                new GetDataEndpointRequest().withStreamName(STREAM).withAPIName(APIName.PUT_MEDIA))
            .getDataEndpoint();

    List<String> persisted = Collections.synchronizedList(new ArrayList<>());
    var complete = new CompletableFuture<Void>();
    var producer =
        AmazonKinesisVideoPutMediaClient.builder()
            .withRegion(REGION)
            .withEndpoint(URI.create(data))
            .withCredentials(credentials)
            .withConnectionTimeoutInMillis(10_000)
            .withNumberOfThreads(1)
            .build();
    try (InputStream file = new FileInputStream(args[1])) {
      var request =
          new PutMediaRequest()
              .withStreamName(STREAM)
              .withFragmentTimecodeType(FragmentTimecodeType.RELATIVE)
              .withProducerStartTimestamp(new Date())
              .withPayload(file);
      producer.putMedia(
          request,
          new PutMediaAckResponseHandler() {
            @Override
            public void onAckEvent(AckEvent event) {
              if (AckEventType.Values.PERSISTED.equals(event.getAckEventType().getEnumValue())) {
                persisted.add(event.getFragmentNumber());
              }
            }

            @Override
            public void onFailure(Throwable failure) {
              complete.completeExceptionally(failure);
            }

            @Override
            public void onComplete() {
              complete.complete(null);
            }
          });
      complete.get(60, TimeUnit.SECONDS);
    }
    producer.close();
    check(persisted.size() == fragments, "persisted " + persisted);

    var consumer =
        AmazonKinesisVideoMediaClientBuilder.standard()
            .withEndpointConfiguration(endpoint)
            .withCredentials(credentials)
            .build();
    var earliest = new StartSelector().withStartSelectorType(StartSelectorType.EARLIEST);
    var media =
        consumer.getMedia(
            new GetMediaRequest().withStreamName(STREAM).withStartSelector(earliest));
    var visitor = FragmentMetadataVisitor.create();
    var read = new TreeSet<String>();
    var reader = StreamingMkvReader.createDefault(new InputStreamParserByteSource(media.getPayload()));
    while (read.size() < fragments && reader.mightHaveNext()) {
      var element = reader.nextIfAvailable();
      if (element.isPresent()) {
        element.get().accept(visitor);
        visitor
            .getCurrentFragmentMetadata()
            .ifPresent(fragment -> read.add(fragment.getFragmentNumberString()));
      }
    }
    check(read.equals(new TreeSet<>(persisted)), "read " + read + ", persisted " + persisted);
    // The response has no end.
    System.exit(0);
  }

  private static void check(boolean holds, String what) {
    if (!holds) {
      System.err.println(what);
      System.exit(1);
    }
  }

  private Video() {}
}
