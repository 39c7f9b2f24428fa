import static com.amazonaws.kinesisvideo.util.StreamInfoConstants.*;

import com.amazonaws.auth.EnvironmentVariableCredentialsProvider;
import com.amazonaws.client.builder.AwsClientBuilder.EndpointConfiguration;
import com.amazonaws.kinesisvideo.client.KinesisVideoClientConfiguration;
import com.amazonaws.kinesisvideo.java.auth.JavaCredentialsProviderImpl;
import com.amazonaws.kinesisvideo.java.client.KinesisVideoJavaClientFactory;
import com.amazonaws.kinesisvideo.java.mediasource.file.ImageFileMediaSource;
import com.amazonaws.kinesisvideo.producer.DeviceInfo;
import com.amazonaws.kinesisvideo.producer.FragmentAckType;
import com.amazonaws.kinesisvideo.producer.FrameFlags;
import com.amazonaws.kinesisvideo.producer.KinesisVideoFragmentAck;
import com.amazonaws.kinesisvideo.producer.KinesisVideoFrame;
import com.amazonaws.kinesisvideo.producer.ProducerException;
import com.amazonaws.kinesisvideo.producer.StorageInfo;
import com.amazonaws.kinesisvideo.producer.StreamCallbacks;
import com.amazonaws.kinesisvideo.producer.StreamInfo;
import com.amazonaws.kinesisvideo.producer.Tag;
import com.amazonaws.kinesisvideo.storage.DefaultStorageCallbacks;
import com.amazonaws.kinesisvideo.streaming.DefaultStreamCallbacks;
import com.amazonaws.services.kinesisvideo.AmazonKinesisVideoClientBuilder;
import com.amazonaws.services.kinesisvideo.model.ListStreamsRequest;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Executors;

/**
 * A camera with AWS's producer SDK and its native library. It repeats the frames of video_producer.py, as one fragment in each
 * second, until it is killed. It prints the time of the first frame, then the time and the number of each persisted fragment.
 */
public final class Producer {
  private static final int FRAMES = 10;
  private static final long FRAME_MILLIS = 100;
  /** The SDK counts time in units of 100 ns. */
  private static final long MILLISECOND = 10_000;

  public static void main(String[] args) throws Exception {
    String endpoint = System.getenv("AWS_ENDPOINT_URL");
    String region = System.getenv("AWS_DEFAULT_REGION");
    var keys = new EnvironmentVariableCredentialsProvider();
    // On a busy machine, loading these classes later would exceed the producer's time limit for its start.
    AmazonKinesisVideoClientBuilder.standard()
        .withEndpointConfiguration(new EndpointConfiguration(endpoint, region))
        .withCredentials(keys)
        .build()
        .listStreams(new ListStreamsRequest());
    var configuration =
        KinesisVideoClientConfiguration.builder()
            .withRegion(region)
            .withEndpoint(endpoint)
            .withCredentialsProvider(new JavaCredentialsProviderImpl(keys))
            .withStorageCallbacks(new DefaultStorageCallbacks())
            .build();
    var memory = StorageInfo.DeviceStorageType.DEVICE_STORAGE_TYPE_IN_MEM;
    var device = new DeviceInfo(0, "camera", new StorageInfo(0, memory, 64 << 20, 90, "."), 1, null);
    var client =
        KinesisVideoJavaClientFactory.createKinesisVideoClient(
            configuration, device, Executors.newScheduledThreadPool(2));
    var source = new Source(Files.readAllBytes(Path.of("header.h264")));
    client.registerMediaSource(source);

    long start = System.currentTimeMillis() / 1000 * 1000;
    System.out.println("start " + start);
    for (int at = 0; ; at++) {
      long millis = start + at * FRAME_MILLIS;
      Thread.sleep(Math.max(0, millis - System.currentTimeMillis()));
      var data = ByteBuffer.wrap(Files.readAllBytes(Path.of(at % FRAMES + 1 + ".h264")));
      int flags = at % FRAMES == 0 ? FrameFlags.FRAME_FLAG_KEY_FRAME : FrameFlags.FRAME_FLAG_NONE;
      long time = millis * MILLISECOND;
      source
          .getMediaSourceSink()
          .onFrame(new KinesisVideoFrame(at, flags, time, time, FRAME_MILLIS * MILLISECOND, data));
    }
  }

  /** Only describes the stream. */
  private static final class Source extends ImageFileMediaSource {
    private final byte[] header;

    Source(byte[] header) {
      super("camera");
      this.header = header;
    }

    @Override
    public StreamInfo getStreamInfo() {
      return new StreamInfo(
          VERSION_ZERO, "camera", StreamInfo.StreamingType.STREAMING_TYPE_REALTIME, "video/h264",
          NO_KMS_KEY_ID, RETENTION_ONE_HOUR, NOT_ADAPTIVE, MAX_LATENCY_ZERO, DEFAULT_GOP_DURATION,
          KEYFRAME_FRAGMENTATION, USE_FRAME_TIMECODES, ABSOLUTE_TIMECODES, REQUEST_FRAGMENT_ACKS,
          RECOVER_ON_FAILURE, "V_MPEG4/ISO/AVC", "video", DEFAULT_BITRATE, FRAMES,
          120_000 * MILLISECOND, 60_000 * MILLISECOND, DEFAULT_STALENESS_DURATION, DEFAULT_TIMESCALE,
          RECALCULATE_METRICS, header, new Tag[] {new Tag("site", "north")},
          StreamInfo.NalAdaptationFlags.NAL_ADAPTATION_ANNEXB_CPD_AND_FRAME_NALS);
    }

    @Override
    public StreamCallbacks getStreamCallbacks() {
      return new DefaultStreamCallbacks() {
        @Override
        public void fragmentAckReceived(long upload, KinesisVideoFragmentAck ack)
            throws ProducerException {
          if (ack.getAckType().getIntType() == FragmentAckType.FRAGMENT_ACK_TYPE_PERSISTED) {
            System.out.println("persisted " + ack.getTimestamp() + " " + ack.getSequenceNumber());
          }
        }
      };
    }
  }

  private Producer() {}
}
