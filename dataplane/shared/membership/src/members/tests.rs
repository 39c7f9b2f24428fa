use super::*;

/// A leader that takes all possible steps. Pods are letters, and ids are digits.
struct Group {
    members: Members,
    placement: Placement,
    introduced: BTreeMap<String, MemberId>,
    has_records: bool,
}

impl Group {
    fn founded() -> Group {
        let members = Members::founded_by(1, "a".into());
        Group {
            members,
            placement: Placement::of_single(7, "a".into()),
            introduced: BTreeMap::new(),
            has_records: true,
        }
    }

    fn of_three() -> Group {
        let mut group = Group::founded();
        group.want("abc").find("b", 2).find("c", 3).steps("123");
        group
    }

    fn want(&mut self, names: &str) -> &mut Group {
        self.placement.want(pods(names));
        self
    }

    fn find(&mut self, pod: &str, id: MemberId) -> &mut Group {
        self.introduced.insert(pod.to_owned(), id);
        self
    }

    fn steps(&mut self, current: &str) -> Vec<String> {
        let is_caught_up = |id: MemberId| current.contains(&id.to_string());
        let mut steps = Vec::new();
        while let Some(next) = self.members.next_step(
            Some(&self.placement),
            &self.introduced,
            self.has_records,
            is_caught_up,
        ) {
            steps.push(self.apply(next));
        }
        steps
    }

    fn force(&mut self, pod: &str, survivor: MemberId) -> Vec<String> {
        self.placement.recover_from(survivor);
        self.introduced.clear();
        let steps = self.members.forced_steps(survivor, pod, &self.placement);
        steps.into_iter().map(|next| self.apply(next)).collect()
    }

    /// Marks learners with `?`, incoming members with `+`, outgoing ones with `-`, and settled members with a final `.`.
    fn apply(&mut self, next: Members) -> String {
        assert!(next.is_valid() && next.version == self.members.version + 1, "{next:?}");
        self.members = next;
        let text = |Member { id, pod, role }: &Member| {
            format!("{pod}{id}{}", ["?", "+", "", "-"][*role as usize])
        };
        let list: Vec<_> = self.members.list.iter().map(text).collect();
        list.join(" ") + if self.members.is_settled { "." } else { "" }
    }
}

#[test]
fn one_voter_grows_to_three_and_back() {
    let mut group = Group::founded();
    assert_eq!(group.want("abc").find("b", 2).find("c", 3).steps("1"), ["a1 b2? c3?."]);
    assert!(!group.members.has_wanted_majority());
    assert_eq!(group.steps("123"), ["a1 b2+ c3+", "a1 b2 c3", "a1 b2 c3."]);
    assert!(group.members.is_complete());
    assert_eq!(group.want("b").steps("123"), ["a1 b2 c3.", "a1- b2 c3-", "b2", "b2."]);
    assert!(group.members.is_complete());
}

#[test]
fn a_majority_of_the_wanted_pods_is_enough_for_a_new_shard() {
    let mut group = Group::founded();
    assert!(!group.members.has_wanted_majority());
    group.want("abc").find("b", 2).steps("12");
    assert!(!group.members.has_wanted_majority(), "a shard with records waits for both learners");
    group.has_records = false;
    group.steps("12");
    assert!(group.members.has_wanted_majority() && !group.members.is_complete());
}

#[test]
fn a_lost_voter_is_replaced_on_its_pod() {
    assert_eq!(
        Group::of_three().find("b", 4).steps("134"),
        ["a1 b2 c3 b4?.", "a1 b2- c3 b4+", "a1 c3 b4", "a1 c3 b4."]
    );
}

#[test]
fn a_late_introduction_removes_no_voter() {
    let mut group = Group::of_three();
    assert_eq!(group.find("b", 9).steps("123"), ["a1 b2 c3 b9?."]);
    assert_eq!(group.find("b", 2).steps("123"), ["a1 b2 c3."]);
}

#[test]
fn a_voter_stays_until_the_new_pod_has_caught_up() {
    let mut group = Group::of_three();
    assert_eq!(group.want("abd").find("d", 4).steps("123"), ["a1 b2 c3 d4?."]);
    assert_eq!(group.steps("124"), ["a1 b2 c3- d4+", "a1 b2 d4", "a1 b2 d4."]);
}

#[test]
fn a_group_does_not_shrink_to_a_voter_that_is_down() {
    assert_eq!(Group::of_three().want("c").steps("12"), ["a1 b2 c3."]);
}

#[test]
fn a_survivor_becomes_the_only_voter_and_fills_the_other_pods() {
    let mut group = Group::of_three();
    let before = group.members.clone();
    assert_eq!(group.force("b", 2), ["a1- b2 c3-", "b2", "b2."]);
    before.confirm(&mut group.placement);
    assert_eq!(group.placement.confirmed_version, 1, "a lost replica confirms nothing");
    assert_eq!(group.find("a", 4).find("c", 5).steps("245").last().unwrap(), "b2 a4 c5.");
}

#[test]
fn a_learner_and_an_outgoing_voter_can_be_the_survivor() {
    let moving = || {
        let mut group = Group::of_three();
        group.want("abd").find("d", 4).steps("123");
        group
    };
    assert_eq!(moving().force("d", 4), ["a1- b2- c3- d4+", "d4", "d4."]);
    let mut group = moving();
    group.members = group.members.next_step(None, &group.introduced, true, |_| true).unwrap();
    assert_eq!(group.force("c", 3), ["a1 b2 d4", "a1- b2- d4- c3+", "c3", "c3."]);
}

#[test]
fn an_outdated_placement_changes_nothing() {
    let mut group = Group::of_three();
    group.placement = Placement::of_single(7, "a".into());
    assert!(group.steps("123").is_empty());
}

#[test]
fn joint_decisions_need_both_majorities() {
    let mut group = Group::of_three();
    group.want("ade").find("d", 4).find("e", 5).steps("123");
    let joint = group.members.next_step(None, &group.introduced, true, |_| true).unwrap();
    let decides = |ids: &[MemberId]| joint.is_quorum(|id| ids.contains(&id));
    assert_eq!([&[1, 2, 3][..], &[1, 4, 5], &[1, 2, 4]].map(decides), [false, false, true]);
}

#[test]
fn the_format_in_the_log_is_fixed() {
    let json = r#"{"version":1,"generation":0,"wanted":["a"],"list":[{"id":1,"pod":"a","role":"voter"}],"is_settled":true}"#;
    assert_eq!(serde_json::to_string(&Group::founded().members).unwrap(), json);
    for (from, to) in [(r#""id":1"#, r#""id":0"#), ("voter", "learner"), ("voter", "incoming")] {
        assert!(!serde_json::from_str::<Members>(&json.replace(from, to)).unwrap().is_valid());
    }
}

fn pods(names: &str) -> Vec<String> {
    names.chars().map(String::from).collect()
}

#[test]
fn pods_are_released_only_when_the_current_generation_is_complete() {
    let mut placement = Placement::of_single(7, "a".into());
    placement.want(pods("cb"));
    placement.want(pods("bc"));
    assert_eq!((placement.generation, &placement.leaving), (1, &pods("a")));
    placement.want(pods("a"));
    assert_eq!((placement.generation, &placement.leaving), (2, &pods("bc")));

    let founded = Members::founded_by(1, "a".into());
    founded.confirm(&mut placement);
    assert_eq!((placement.confirmed_version, placement.releases("b")), (0, false));
    let next = founded.next_step(Some(&placement), &[].into(), true, |_| true).unwrap();
    next.confirm(&mut placement);
    founded.confirm(&mut placement);
    assert_eq!(placement.confirmed_version, 2);
    assert_eq!(["a", "b"].map(|pod| placement.releases(pod)), [false, true]);
}
