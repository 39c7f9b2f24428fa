import com.amazonaws.auth.AWSStaticCredentialsProvider;
import com.amazonaws.auth.BasicAWSCredentials;
import com.amazonaws.client.builder.AwsClientBuilder.EndpointConfiguration;
import com.amazonaws.kinesisvideo.parser.kinesis.KinesisRecordProcessor;
import com.amazonaws.kinesisvideo.parser.rekognition.pojo.RekognizedFragmentsIndex;
import com.amazonaws.services.kinesis.AmazonKinesisClientBuilder;
import com.amazonaws.services.kinesis.clientlibrary.interfaces.IRecordProcessorCheckpointer;
import com.amazonaws.services.kinesis.model.GetRecordsRequest;
import com.amazonaws.services.rekognition.AmazonRekognitionClientBuilder;
import com.amazonaws.services.rekognition.model.DescribeStreamProcessorRequest;
import java.lang.reflect.Proxy;
import java.util.Objects;

/**
 * Reads the records of a stream processor with AWS's parser library, and prints the names of each face.
 *
 * <p>Faces ENDPOINT PROCESSOR
 */
public final class Faces {
  public static void main(String[] arguments) {
    var credentials = new AWSStaticCredentialsProvider(new BasicAWSCredentials("any", "any"));
    var endpoint = new EndpointConfiguration(arguments[0], "us-west-2");
    var rekognition =
        AmazonRekognitionClientBuilder.standard().withCredentials(credentials).withEndpointConfiguration(endpoint).build();
    var processor = rekognition.describeStreamProcessor(new DescribeStreamProcessorRequest().withName(arguments[1]));
    var stream = processor.getOutput().getKinesisDataStream().getArn().split("/")[1];
    var kinesis =
        AmazonKinesisClientBuilder.standard().withCredentials(credentials).withEndpointConfiguration(endpoint).build();
    var iterator = kinesis.getShardIterator(stream, "shardId-000000000000", "TRIM_HORIZON").getShardIterator();
    var records = kinesis.getRecords(new GetRecordsRequest().withShardIterator(iterator)).getRecords();

    var index = new RekognizedFragmentsIndex();
    var type = IRecordProcessorCheckpointer.class;
    var noCheckpoints = Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (it, method, all) -> null);
    new KinesisRecordProcessor(index, credentials).processRecords(records, type.cast(noCheckpoints));
    while (!index.isEmpty()) {
      for (var picture : index.poll().getRekognizedOutputs()) {
        for (var face : picture.getFaceSearchOutputs()) {
          var detected = face.getDetectedFace();
          Objects.requireNonNull(detected.getBoundingBox().getWidth());
          Objects.requireNonNull(detected.getLandmarks().get(4).getX());
          Objects.requireNonNull(detected.getPose().getYaw());
          Objects.requireNonNull(detected.getQuality().getSharpness());
          var names = face.getMatchedFaceList().stream().map(it -> it.getFace().getExternalImageId());
          System.out.println("face " + names.toList());
        }
      }
    }
  }
}
