//! The part of a file's score that does not depend on its text: its role, its repository, its age, its size.

use super::{
    asked::Asked,
    cover::Identifiers,
    doc_facts::{DocFacts, LARGEST},
};
use crate::{RankingParameters, Segment, Signal, docs::flag, path::role, snapshot::LiveSegment};
use ax_model::RepositoryFacts;

/// The rank from which on a repository has the full weight.
const FULL_RANK: f32 = 100_000.0;
/// The days after which a commit counts half as much as one of today.
const HALF_LIFE_DAYS: f32 = 182.0;

/// The part of the score that all files of a repository share.
#[derive(Debug, Clone, Copy, PartialEq, Default)]
pub(crate) struct RepositoryPrior {
    /// From 0, also if its rank is not known, up to 1.
    weight: f32,
    /// It is archived, or a fork.
    is_aside: bool,
    /// The identifiers of the query that name it.
    pub(super) own: Identifiers,
}

impl RepositoryPrior {
    fn of(facts: &RepositoryFacts) -> Self {
        // the logarithm, since stars are spread over orders of magnitude
        let weight = (facts.rank as f32).ln_1p() / FULL_RANK.ln_1p();
        Self { weight: weight.min(1.0), is_aside: facts.archived || facts.fork, own: 0 }
    }
}

/// The repositories of a segment by number, as far as `docs` are of them. A segment may have a hundred thousand.
pub(super) fn repositories(
    part: &LiveSegment,
    docs: &[u32],
    asked: &Asked<'_>,
) -> Vec<RepositoryPrior> {
    let (all, mut priors) = (&part.segment.docs, Vec::new());
    let docs = if all.strings.repos.len() == 1 { &docs[..docs.len().min(1)] } else { docs };
    for repo in docs.iter().map(|doc| DocFacts::of(&part.segment, *doc).repo as usize) {
        priors.resize(priors.len().max(repo + 1), None);
        priors[repo].get_or_insert_with(|| {
            let name = &all.strings.repos[repo];
            RepositoryPrior {
                own: asked.naming(name),
                ..RepositoryPrior::of(&part.repositories.facts_of(name))
            }
        });
    }
    priors.into_iter().map(Option::unwrap_or_default).collect()
}

/// The identifiers that name a document's repository.
pub(super) fn own(repositories: &[RepositoryPrior], segment: &Segment, doc: u32) -> Identifiers {
    repositories.get(DocFacts::of(segment, doc).repo as usize).map_or(0, |it| it.own)
}

/// Scores the documents of a segment.
pub(super) struct Prior<'a> {
    segment: &'a Segment,
    repositories: &'a [RepositoryPrior],
    parameters: &'a RankingParameters,
    /// Days since 1970; zero when age does not count.
    today: u32,
    /// The roles that the query asks for, which lose nothing.
    asked_roles: u8,
    /// The last day and its youth, cached since files of one import have the same day.
    last: (u16, f32),
}

impl<'a> Prior<'a> {
    pub(super) fn new(
        segment: &'a Segment,
        repositories: &'a [RepositoryPrior],
        parameters: &'a RankingParameters,
        today: u32,
        asked_roles: u8,
    ) -> Self {
        Self { segment, repositories, parameters, today, asked_roles, last: (0, 0.0) }
    }

    /// The document's gains and losses, by parameter.
    pub(super) fn signals(&mut self, doc: u32) -> Vec<Signal> {
        let mut signals = Vec::new();
        self.each(doc, |name, value| signals.push(Signal { name, value }));
        signals
    }

    /// The sum of the document's gains and losses.
    pub(super) fn of(&mut self, doc: u32) -> f32 {
        let mut sum = 0.0;
        self.each(doc, |_, value| sum += value);
        sum
    }

    #[inline]
    fn each(&mut self, doc: u32, mut found: impl FnMut(&'static str, f32)) {
        let (facts, parameters) = (DocFacts::of(self.segment, doc), self.parameters);
        let one_if = |holds: bool| f32::from(u8::from(holds));
        let has = |bit: u8| one_if(facts.flags & bit != 0);
        let is = |role: u8| one_if(facts.roles & !self.asked_roles & role != 0);
        let repository = self.repositories.get(facts.repo as usize).copied().unwrap_or_default();
        if self.last.0 != facts.day {
            self.last = (facts.day, youth(facts.day.into(), self.today));
        }
        found("repository", parameters.repository * repository.weight);
        found("recency", parameters.recency * self.last.1);
        found("size", parameters.size * f32::from(facts.size) * (1.0 / f32::from(LARGEST)));
        found("aside_loss", -parameters.aside_loss * one_if(repository.is_aside));
        found("test_loss", -parameters.test_loss * is(role::TEST));
        found("example_loss", -parameters.example_loss * is(role::EXAMPLE));
        found("prose_loss", -parameters.prose_loss * is(role::PROSE));
        found("stub_loss", -parameters.stub_loss * is(role::STUB));
        found("vendored_loss", -parameters.vendored_loss * has(flag::VENDORED));
        found("generated_loss", -parameters.generated_loss * has(flag::GENERATED));
        found("depth_loss", -parameters.depth_loss * f32::from(facts.depth));
    }
}

/// The youth of a commit: 1 for one of today, down to 0.
fn youth(day: i64, today: u32) -> f32 {
    if today == 0 || day <= 0 {
        return 0.0; // today's date or the commit's is not known
    }
    let age = (i64::from(today) - day).max(0); // some clocks are ahead
    (-(age as f32) / HALF_LIFE_DAYS).exp2()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rank_counts_by_its_order_of_magnitude() {
        let of = |rank| RepositoryPrior::of(&RepositoryFacts { rank, ..Default::default() }).weight;
        assert_eq!((of(0), of(100_000), of(u32::MAX)), (0.0, 1.0, 1.0));
        assert!((of(315) - 0.5).abs() < 0.01, "{}", of(315));
        assert!([0, 1, 10, 1_000, 99_999].map(of).is_sorted());
    }

    #[test]
    fn archived_repositories_and_forks_are_aside() {
        let facts = RepositoryFacts::default();
        let aside = |facts| RepositoryPrior::of(&facts).is_aside;
        assert!(!aside(facts) && !aside(RepositoryFacts { public: true, ..facts }));
        assert!(aside(RepositoryFacts { archived: true, ..facts }));
        assert!(aside(RepositoryFacts { fork: true, ..facts }));
    }

    #[test]
    fn youth_halves_every_half_year() {
        let today = 20_000;
        let aged = |days: i64| youth(i64::from(today) - days, today);
        assert_eq!([0, 182, 364].map(aged), [1.0, 0.5, 0.25]);
        assert_eq!(aged(-3), 1.0, "a clock that is ahead");
        assert_eq!((youth(0, today), youth(-5, today), youth(19_000, 0)), (0.0, 0.0, 0.0));
    }
}
