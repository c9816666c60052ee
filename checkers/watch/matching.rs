//! Bipartite matching by augmenting paths.

use std::collections::VecDeque;

/// Assigns each of `items` a candidate of its own for which `fits(item, candidate)` holds. If that is
/// impossible, returns items that together have too few candidates, and those candidates.
pub fn shortage(
    items: usize,
    candidates: usize,
    fits: impl Fn(usize, usize) -> bool,
) -> Option<(Vec<usize>, Vec<usize>)> {
    let mut owners: Vec<Option<usize>> = vec![None; candidates];
    let mut assigned: Vec<Option<usize>> = vec![None; items];
    for root in 0..items {
        // The item from which the search reached each candidate.
        let mut reached_from: Vec<Option<usize>> = vec![None; candidates];
        let (mut queue, mut visited) = (VecDeque::from([root]), Vec::new());
        let mut free = None;
        while free.is_none() {
            let Some(item) = queue.pop_front() else {
                let reached = (0..candidates).filter(|it| reached_from[*it].is_some());
                return Some((visited, reached.collect()));
            };
            visited.push(item);
            for (candidate, from) in reached_from.iter_mut().enumerate() {
                if from.is_none() && fits(item, candidate) {
                    *from = Some(item);
                    let Some(owner) = owners[candidate] else {
                        free = Some(candidate);
                        break;
                    };
                    queue.push_back(owner);
                }
            }
        }
        while let Some(candidate) = free {
            owners[candidate] = reached_from[candidate];
            free = reached_from[candidate].and_then(|item| assigned[item].replace(candidate));
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn earlier_assignments_are_revised() {
        let of = |fits: &[&[usize]]| shortage(fits.len(), 3, |item, it| fits[item].contains(&it));
        assert_eq!(of(&[&[0, 1], &[1, 2], &[0]]), None);
        assert_eq!(of(&[&[0], &[1, 2], &[0]]), Some((vec![2, 0], vec![0])));
    }
}
